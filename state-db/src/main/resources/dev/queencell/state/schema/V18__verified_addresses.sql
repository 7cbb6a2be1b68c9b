-- No proxy needs to hear of the values that are filled in here.
SET LOCAL queencell.announces = 'on';

-- verified_by tells why the account is known to belong to the owner of its address: a mailed link was used, or the
-- operator handed out the link or password. It is NULL after a link that was shown to a tenant's admin. link_seen_by
-- lists the people who may hold the account: the admin or operator whose session saw the link or set the password, and
-- those who may hold that person's account.
ALTER TABLE users
  ADD COLUMN verified_by  text   DEFAULT 'operator' CHECK (verified_by IN ('mail', 'operator')),
  ADD COLUMN link_seen_by uuid[] NOT NULL DEFAULT '{}',
  ADD CONSTRAINT operators_are_verified CHECK (verified_by IS NOT NULL OR NOT is_operator),
  DROP CONSTRAINT users_email_key;
CREATE UNIQUE INDEX users_email ON users (email, tenant_id);
CREATE UNIQUE INDEX users_verified_email ON users (email) WHERE verified_by IS NOT NULL;

-- shown_to is NULL for a link that is only mailed. user_id is the account of a reset link.
ALTER TABLE links
  ADD COLUMN shown_to text CHECK (shown_to IN ('admin', 'operator')),
  ADD COLUMN user_id  uuid;
CREATE INDEX links_issuer ON links (issued_by) WHERE NOT ended;

-- The address of the person who made the key in the console.
ALTER TABLE api_keys ADD COLUMN created_by text;

-- The addresses of deleted accounts, for the audit trail.
CREATE TABLE deleted_users (
  id         uuid        PRIMARY KEY,
  email      text        NOT NULL,
  deleted_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX deleted_users_deleted ON deleted_users (deleted_at);

-- Earlier releases did not record whether a link was mailed, so each link that an admin issued counts as shown.
UPDATE links l
SET shown_to = CASE WHEN issued_by IS NULL OR issued_by IN (SELECT id FROM users WHERE is_operator)
                    THEN 'operator' ELSE 'admin' END
WHERE token_hash IS NOT NULL AND client IS NULL;

UPDATE links l SET user_id = u.id
FROM users u
WHERE l.kind = 'reset' AND u.email = l.email AND u.created_at <= l.created_at
  AND u.tenant_id = coalesce(l.tenant_id, u.tenant_id);

WITH RECURSIVE last_password AS (
  SELECT DISTINCT ON (target) target, action, at FROM operations
  WHERE action IN ('invitation_accepted', 'password_reset', 'password_set')
  ORDER BY target, at DESC
), issuers AS (
  SELECT u.id, o.actor_id::uuid AS admin
  FROM users u
  JOIN last_password p ON p.target = u.id::text
  JOIN operations o ON o.tenant_id = u.tenant_id AND o.target = u.email AND o.at BETWEEN p.at - interval '7 days' AND p.at
  WHERE (p.action, o.action) IN (('invitation_accepted', 'console_invitation_link_issued'),
                                 ('password_reset', 'console_reset_link_issued'))
    AND NOT u.is_operator AND o.actor_id NOT IN (SELECT id::text FROM users WHERE is_operator)
), holders AS (
  SELECT id, admin FROM issuers
  UNION
  SELECT h.id, i.admin FROM holders h JOIN issuers i ON i.id = h.admin
)
UPDATE users u SET verified_by = NULL, link_seen_by = array_remove(h.admins, u.id)
FROM (SELECT id, array_agg(admin) AS admins FROM holders GROUP BY id) AS h
WHERE u.id = h.id;

UPDATE api_keys k SET created_by = u.email
FROM operations o JOIN users u ON u.id::text = o.actor_id
WHERE o.action IN ('console_api_key_issued', 'console_api_key_rotated')
  AND k.id::text = coalesce(o.meta ->> 'new_key', o.target);

UPDATE api_keys k SET created_by = u.email
FROM operations o JOIN users u ON u.id::text = o.actor_id
WHERE o.action = 'signed_up' AND k.cluster_id = o.cluster_id AND k.created_at = o.at;
