-- name: lock
-- Held until commit, so that two requests never count the same room under a limit, and so that no link is used
-- while its issuer loses a role. Taken after a cluster's row, and before the rows of links and accounts.
SELECT pg_advisory_xact_lock(7140230917);

-- name: of_day
-- links_mailbox, links_tenant and links_client. Takes mailbox, tenant, client and kind. A stranger has no
-- tenant, and a limit for each kind.
WITH counted AS NOT MATERIALIZED (
  SELECT * FROM queen_proxy.links
  WHERE created_at > now() - interval '1 day' AND (issued_by IS NOT NULL OR client IS NOT NULL)
)
SELECT count(*) FILTER (WHERE tenant_id IS NOT DISTINCT FROM ?2::uuid AND (?2::uuid IS NOT NULL OR kind = ?4)) AS to_mailbox,
       count(*) FILTER (WHERE kind = 'invitation') AS invitations_to_mailbox,
       (SELECT count(*) FROM counted WHERE tenant_id = ?2::uuid OR client = ?3::text) AS of_asker,
       (SELECT count(*) FROM counted WHERE ?3::text IS NOT NULL AND client IS NOT NULL) AS of_strangers
FROM counted
WHERE mailbox = ?1;

-- name: insert
INSERT INTO queen_proxy.links (kind, email, mailbox, tenant_id, cluster_id, role, issued_by, client, user_id, expires_at)
VALUES (?, ?, ?, ?::uuid, ?::uuid, ?, ?::uuid, ?, ?::uuid, now() + make_interval(days => ?))
RETURNING id;

-- name: live
-- Primary keys. Yields a link only while its issuer has the right to it. An admin is shown a reset link only for
-- an account of the tenant whose every role is on a cluster of that admin in that tenant. Only the admin token may
-- reset an operator.
SELECT l.id, l.kind, l.email, l.role, l.cluster_id, t.id AS tenant_id, t.name AS tenant_name,
       l.user_id, l.issued_by, l.shown_to
FROM queen_proxy.links l
LEFT JOIN queen_proxy.users u ON u.id = l.user_id
LEFT JOIN queen_proxy.users issuer ON issuer.id = l.issued_by
LEFT JOIN queen_proxy.tenants t ON t.id = coalesce(l.tenant_id, u.tenant_id)
CROSS JOIN LATERAL (
  SELECT coalesce(bool_or((SELECT tenant_id FROM queen_proxy.clusters WHERE id = r.cluster_id) <> t.id), false) AS elsewhere
  FROM queen_proxy.cluster_roles r WHERE r.user_id = u.id
) AS roles
WHERE l.id = ? AND NOT l.ended AND l.expires_at > now()
  AND CASE l.kind WHEN 'sign_up' THEN (SELECT mode <> 'off' FROM queen_proxy.sign_up)
      ELSE t.status <> 'deleting' OR roles.elsewhere END
  AND (l.kind <> 'reset' OR (u.id IS NOT NULL AND l.issued_by IS NULL AND l.client IS NULL)
       OR (NOT u.is_operator AND u.id IS DISTINCT FROM l.issued_by))
  AND (l.kind <> 'reset' OR l.shown_to IS DISTINCT FROM 'admin' OR (u.tenant_id = t.id AND NOT roles.elsewhere))
  AND (l.issued_by IS NULL OR issuer.verified_by IS NOT NULL OR issuer.password_hash IS NOT NULL)
  AND (l.issued_by IS NULL OR (issuer.is_operator AND l.shown_to IS DISTINCT FROM 'admin') OR NOT EXISTS (
    SELECT l.cluster_id
    UNION
    SELECT cluster_id FROM queen_proxy.cluster_roles WHERE user_id = u.id AND l.shown_to IS NOT NULL
    EXCEPT
    SELECT cluster_id FROM queen_proxy.cluster_roles WHERE user_id = l.issued_by AND role = 'admin'));

-- name: by_hash
-- links_token_hash_key. Holds the row, so that a link works once.
SELECT id FROM queen_proxy.links
WHERE token_hash = ?1 OR id = (SELECT link_id FROM queen_proxy.link_tokens WHERE token_hash = ?1)
FOR UPDATE;

-- name: set_hash
UPDATE queen_proxy.links SET token_hash = ? WHERE id = ?;

-- name: withdraw
-- links_tenant
UPDATE queen_proxy.links SET ended = true
WHERE tenant_id = ? AND cluster_id = ? AND email = ANY (?::text[]) AND kind = 'invitation' AND NOT ended;

-- name: invitations
-- links_tenant, and the primary key of users.
SELECT email, role, mail_status, (SELECT u.email FROM queen_proxy.users u WHERE u.id = issued_by) AS invited_by
FROM queen_proxy.links
WHERE tenant_id = ? AND cluster_id = ? AND kind = 'invitation' AND NOT ended AND expires_at > now()
ORDER BY email
LIMIT ?;

-- name: accounts_of_tenant
-- users_tenant, clusters_tenant and cluster_roles_cluster.
SELECT count(*) FROM (
  SELECT id FROM queen_proxy.users WHERE tenant_id = ?1
  UNION
  SELECT user_id FROM queen_proxy.cluster_roles
  WHERE cluster_id = ANY (ARRAY(SELECT id FROM queen_proxy.clusters WHERE tenant_id = ?1))
) AS accounts;

-- name: mail
INSERT INTO queen_proxy.outbox (kind, payload, recipient) VALUES ('link', jsonb_build_object('id', ?::uuid), ?);

-- name: made_account
UPDATE queen_proxy.users SET made_by_link = true WHERE id = ?;

-- name: show
UPDATE queen_proxy.links SET shown_to = ?, issued_by = coalesce(?::uuid, issued_by) WHERE id = ?;

-- name: restart
UPDATE queen_proxy.links SET expires_at = now() + make_interval(days => ?) WHERE id = ?;

-- name: end
UPDATE queen_proxy.links SET ended = true WHERE id = ?;

-- name: end_resets
-- links_mailbox
UPDATE queen_proxy.links SET ended = true WHERE mailbox = ANY (?::text[]) AND user_id = ?;

-- name: end_sign_ups
-- links_mailbox
UPDATE queen_proxy.links SET ended = true
WHERE mailbox = ? AND email = ANY (?::text[]) AND kind = 'sign_up' AND NOT ended;

-- name: end_of_issuer
-- links_issuer. Takes the issuer, and a cluster or NULL for all links.
UPDATE queen_proxy.links SET ended = true
WHERE issued_by = ?1 AND (?2::uuid IS NULL OR cluster_id = ?2::uuid) AND NOT ended;
