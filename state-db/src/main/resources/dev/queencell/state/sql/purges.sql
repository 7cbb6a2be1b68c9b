-- name: progress_of_tenant
-- clusters_tenant
SELECT c.id, c.slug, c.broker_tenant_uuid, p.cluster_id IS NOT NULL AS started,
       p.finished_at IS NOT NULL AS done,
       coalesce(p.queues_deleted, 0) AS queues_deleted,
       coalesce(p.partitions_deleted, 0) AS partitions_deleted, p.last_error
FROM queen_proxy.clusters c
LEFT JOIN queen_proxy.purges p ON p.cluster_id = c.id
WHERE c.tenant_id = ?
ORDER BY c.slug;

-- name: begin
INSERT INTO queen_proxy.purges (cluster_id)
SELECT id FROM queen_proxy.clusters WHERE tenant_id = ?
ON CONFLICT (cluster_id) DO NOTHING;

-- name: begin_cluster
INSERT INTO queen_proxy.purges (cluster_id, removes_cluster) VALUES (?, true) ON CONFLICT (cluster_id) DO NOTHING;

-- name: of_cluster
SELECT last_error FROM queen_proxy.purges WHERE cluster_id = ?;

-- name: live_keys_of_cluster
-- api_keys_cluster
SELECT key_hash FROM queen_proxy.api_keys WHERE cluster_id = ? AND revoked_at IS NULL;

-- name: delete_cluster
-- Keys, roles, queues, buckets and the purge go along.
DELETE FROM queen_proxy.clusters WHERE id = ?;

-- name: claim
-- purges_due. Whoever takes one has it for a while; others pass over it.
UPDATE queen_proxy.purges p
SET attempts = p.attempts + 1, next_attempt_at = now() + make_interval(secs => ?)
FROM (
  SELECT d.cluster_id
  FROM queen_proxy.purges d
  JOIN queen_proxy.clusters dc ON dc.id = d.cluster_id
  JOIN queen_proxy.tenants dt ON dt.id = dc.tenant_id
  WHERE d.finished_at IS NULL AND d.next_attempt_at <= now() AND (d.removes_cluster OR dt.status = 'deleting')
    AND dc.cell_id NOT IN (SELECT id FROM queen_proxy.cells_out_of_reach)
  ORDER BY d.next_attempt_at
  LIMIT 1
  FOR UPDATE OF d SKIP LOCKED
) AS due, queen_proxy.clusters c, queen_proxy.cells l
WHERE p.cluster_id = due.cluster_id AND c.id = p.cluster_id AND l.id = c.cell_id
RETURNING c.id, c.slug, c.tenant_id, c.broker_tenant_uuid, l.slug AS cell, p.attempts,
          p.queues_deleted, p.partitions_deleted, p.removes_cluster,
          extract(epoch FROM now() - p.started_at)::float8 >= ?::float8 AS settled;

-- name: progress
UPDATE queen_proxy.purges
SET queues_deleted = queues_deleted + ?, partitions_deleted = partitions_deleted + ?
WHERE cluster_id = ?;

-- name: again
UPDATE queen_proxy.purges
SET next_attempt_at = now() + make_interval(secs => ?), last_error = ?
WHERE cluster_id = ?;

-- name: finish
UPDATE queen_proxy.purges
SET finished_at = now(), last_error = NULL
WHERE cluster_id = ? AND finished_at IS NULL;

-- name: live_keys_of_tenant
SELECT k.cluster_id, k.key_hash
FROM queen_proxy.api_keys k
JOIN queen_proxy.clusters c ON c.id = k.cluster_id
WHERE c.tenant_id = ? AND k.revoked_at IS NULL;

-- name: delete_clusters
-- Keys, roles, queues, buckets, purges go along.
DELETE FROM queen_proxy.clusters WHERE tenant_id = ?;

-- name: delete_users
-- users_tenant
WITH deleted AS (DELETE FROM queen_proxy.users WHERE tenant_id = ? RETURNING id, email)
INSERT INTO queen_proxy.deleted_users (id, email) SELECT id, email FROM deleted
ON CONFLICT (id) DO UPDATE SET email = excluded.email, deleted_at = now();

-- name: delete_tenant
DELETE FROM queen_proxy.tenants WHERE id = ?;

-- name: hand_over_users
-- users_tenant. An account with a role in another tenant moves to that tenant.
UPDATE queen_proxy.users u
SET tenant_id = coalesce((
  SELECT c.tenant_id FROM queen_proxy.cluster_roles r JOIN queen_proxy.clusters c ON c.id = r.cluster_id
  WHERE r.user_id = u.id AND c.tenant_id <> ?1 ORDER BY c.created_at LIMIT 1), tenant_id)
WHERE tenant_id = ?1;

-- name: age
-- purges_due. The seconds since the oldest unfinished purge began.
SELECT coalesce(extract(epoch FROM now() - min(started_at)), 0)::bigint FROM queen_proxy.purges WHERE finished_at IS NULL;
