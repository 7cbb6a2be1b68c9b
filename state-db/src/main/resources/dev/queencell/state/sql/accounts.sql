-- name: insert
INSERT INTO queen_proxy.users (id, tenant_id, email, password_hash, verified_by)
VALUES (?, ?, ?, ?, ?)
ON CONFLICT DO NOTHING;

-- name: by_id
SELECT id, tenant_id, email, is_operator, password_hash, password_at_ms, verified_by IS NOT NULL AS verified,
       link_seen_by <> '{}' AS seen_by_others,
       coalesce((SELECT confirmed FROM queen_proxy.second_factors WHERE user_id = u.id), false) AS has_second_factor
FROM queen_proxy.users u
WHERE id = ?;

-- name: lock
SELECT id FROM queen_proxy.users WHERE id = ? FOR UPDATE;

-- name: of_address
-- users_email. Takes the spellings of an address. The verified account comes first, then the oldest.
SELECT id FROM queen_proxy.users
WHERE email = ANY (?1::text[])
ORDER BY verified_by IS NULL, password_hash IS NULL, array_position(?1::text[], email), created_at
LIMIT ?2;

-- name: in_tenant
-- users_email, then primary keys. The account that the tenant has made, or that has a role in the tenant.
SELECT id FROM queen_proxy.users u
WHERE email = ANY (?1::text[]) AND (tenant_id = ?2 OR ?2 = ANY (ARRAY(
  SELECT (SELECT tenant_id FROM queen_proxy.clusters WHERE id = r.cluster_id)
  FROM queen_proxy.cluster_roles r WHERE r.user_id = u.id)))
ORDER BY array_position(?1::text[], email)
LIMIT 1;

-- name: tenant_of_cluster
-- The primary key or clusters_slug_key.
SELECT tenant_id FROM queen_proxy.clusters WHERE id = ?::uuid OR slug = ?::text LIMIT 1;

-- name: clusters
-- Primary keys.
SELECT c.id, c.slug, c.tenant_id, r.role
FROM queen_proxy.cluster_roles r JOIN queen_proxy.clusters c ON c.id = r.cluster_id
WHERE r.user_id = ?
ORDER BY c.id;

-- name: set_origin
-- Takes the account, how its address was verified, and the person who saw its link. An account that is or was
-- unverified may have changed hands, and forgets its sign-ins.
UPDATE queen_proxy.users
SET verified_by = ?2::text,
    link_seen_by = coalesce((SELECT array_remove(link_seen_by || id, ?1) FROM queen_proxy.users WHERE id = ?3::uuid), '{}'),
    sign_ins = CASE WHEN verified_by IS NULL OR ?2::text IS NULL THEN '[]' ELSE sign_ins END
WHERE id = ?1;

-- name: may_gain_role
-- Primary keys. Whether everybody who may hold the account is an admin of the cluster anyway, or an operator.
SELECT NOT EXISTS (
  SELECT holder FROM queen_proxy.users u, unnest(link_seen_by) AS holder
  WHERE u.id = ? AND (SELECT is_operator FROM queen_proxy.users WHERE id = holder) IS NOT TRUE
  EXCEPT
  SELECT user_id FROM queen_proxy.cluster_roles WHERE cluster_id = ? AND role = 'admin');

-- name: seen_by
-- users_tenant. Takes tenant, admin and cluster. The accounts that the admin may hold, except those whose roles are
-- all on other clusters.
SELECT id FROM queen_proxy.users u
WHERE tenant_id = ? AND ?::uuid = ANY (link_seen_by)
  AND (SELECT coalesce(bool_or(cluster_id = ?), true) FROM queen_proxy.cluster_roles WHERE user_id = u.id)
ORDER BY email;

-- name: seen_by_operator
-- Reads all accounts. Those that the operator may hold, except unverified ones whose roles are all on clusters where
-- the operator also has the role admin.
SELECT id FROM queen_proxy.users u
WHERE ?1::uuid = ANY (link_seen_by) AND (verified_by IS NOT NULL OR EXISTS (
  SELECT cluster_id FROM queen_proxy.cluster_roles WHERE user_id = u.id
  EXCEPT
  SELECT cluster_id FROM queen_proxy.cluster_roles WHERE user_id = ?1::uuid AND role = 'admin'))
ORDER BY email;

-- name: forget_seen_by
-- Takes the accounts, and one person or NULL for everybody.
UPDATE queen_proxy.users
SET link_seen_by = CASE WHEN ?2::uuid IS NULL THEN '{}' ELSE array_remove(link_seen_by, ?2::uuid) END
WHERE id = ANY (?1::uuid[]);

-- name: operators_of_tenant
-- users_tenant
SELECT id FROM queen_proxy.users WHERE tenant_id = ? AND is_operator;

-- name: replace_seen_by
-- users_tenant
UPDATE queen_proxy.users SET link_seen_by = array_replace(link_seen_by, ?2::uuid, ?3::uuid)
WHERE tenant_id = ?1 AND ?2::uuid = ANY (link_seen_by);

-- name: delete
WITH deleted AS (DELETE FROM queen_proxy.users WHERE id = ? RETURNING id, email)
INSERT INTO queen_proxy.deleted_users (id, email) SELECT id, email FROM deleted
ON CONFLICT (id) DO UPDATE SET email = excluded.email, deleted_at = now();

-- name: security_notice
-- Takes the account, the kind of notice, and the most notices of a day. Only the mailer needs the row.
WITH counted AS (
  UPDATE queen_proxy.users
  SET security_mails = CASE security_mail_day WHEN current_date THEN security_mails + 1 ELSE 1 END,
      security_mail_day = current_date
  WHERE id = ?
  RETURNING email, security_mails
)
INSERT INTO queen_proxy.outbox (kind, payload, consumed_at)
SELECT ?, jsonb_build_object('account', email), now() FROM counted WHERE security_mails <= ?;
