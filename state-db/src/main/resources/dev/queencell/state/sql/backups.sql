-- name: note
-- Takes a time in seconds since the epoch, and a cell. The time never goes back, nor into the future.
UPDATE queen_proxy.cells SET backed_up_at = greatest(backed_up_at, least(to_timestamp(?::bigint), now())) WHERE slug = ?;

-- name: set_running
-- Takes for how many seconds a backup counts as running, and its cell.
UPDATE queen_proxy.cells SET backing_up_until = now() + make_interval(secs => ?) WHERE slug = ?;

-- name: running
-- One of these cells that is being backed up.
SELECT min(slug) FROM queen_proxy.cells WHERE slug = ANY (?::text[]) AND backing_up_until > now();

-- name: gauges
-- Reads all cells, and the beginning of clusters_muted.
SELECT (SELECT coalesce(jsonb_object_agg(slug, extract(epoch FROM now() - backed_up_at)::bigint), '{}')
        FROM queen_proxy.cells WHERE backed_up_at IS NOT NULL) AS age_seconds,
       (SELECT coalesce(jsonb_object_agg(slug, broker_tenant_uuid), '{}')
        FROM (SELECT slug, broker_tenant_uuid FROM queen_proxy.clusters WHERE muted ORDER BY slug LIMIT 200) AS copies) AS muted_clusters;

-- name: never_taken
-- clusters_cell, api_keys_cluster. The cells without a backup, each with the age of its oldest real cluster. The operators'
-- cluster is not real, nor is one of a measurement: the loader makes a cluster and its key `loader` in one transaction.
SELECT l.slug AS cell, extract(epoch FROM now() - min(c.created_at))::bigint AS seconds
FROM queen_proxy.cells l
JOIN queen_proxy.clusters c ON c.cell_id = l.id
WHERE l.backed_up_at IS NULL AND c.slug !~ '^(broker-default|neighbour-[0-9a-f]{8})$'
  AND (SELECT true FROM queen_proxy.api_keys k
       WHERE k.cluster_id = c.id AND k.created_at = c.created_at AND k.name = 'loader' LIMIT 1) IS NULL
GROUP BY l.slug;

-- name: lock_tenant
SELECT id AS tenant_id, slug, name, status FROM queen_proxy.tenants WHERE id = ? FOR UPDATE;

-- name: insert_tenant
-- The tenant's former id continues its audit trail. Its new time of creation starts its idle time anew.
INSERT INTO queen_proxy.tenants (id, slug, name, terms_accepted_at, terms_accepted_by)
VALUES (?, ?, ?, to_timestamp(?::bigint), ?)
RETURNING id AS tenant_id, slug, name, status;

-- name: has_returned
-- Whether a tenant that a backup holds was created after that backup.
SELECT created_at >= to_timestamp(?::bigint) AND EXISTS (
  SELECT FROM queen_proxy.operations WHERE tenant_id = t.id AND at = t.created_at AND action = 'tenant_restored')
FROM queen_proxy.tenants t
WHERE id = ?;

-- name: mark_copy
UPDATE queen_proxy.clusters SET status = 'push_blocked', status_reason = ?, restored = ?::jsonb, muted = true WHERE id = ?;
