-- name: take_turn
-- Moves begin one after the other.
LOCK queen_proxy.moves IN SHARE ROW EXCLUSIVE MODE;

-- name: last
-- moves_cluster
SELECT id, cluster_id, slug, tenant_id, broker_tenant_uuid, source, target, max_seconds, drop_ephemeral, state,
  copied, undone_because, last_error
FROM queen_proxy.moves
WHERE cluster_id = ?
ORDER BY id DESC
LIMIT 1;

-- name: rival
-- moves_due. A second copy would lengthen the first one's pause.
SELECT slug
FROM queen_proxy.moves
WHERE state NOT IN ('done', 'undone') AND last_error IS NULL AND ARRAY[source, target] && ?::text[]
LIMIT 1;

-- name: begin
INSERT INTO queen_proxy.moves (id, cluster_id, slug, tenant_id, broker_tenant_uuid, source, target, max_seconds, drop_ephemeral)
SELECT greatest((SELECT max(id) + 1 FROM queen_proxy.moves), (extract(epoch FROM now()) * 1000000)::bigint),
  id, slug, tenant_id, broker_tenant_uuid, ?, ?, ?, ?
FROM queen_proxy.clusters
WHERE id = ?;

-- name: claim
-- moves_due. Whoever takes one has it for a while; others pass over it.
UPDATE queen_proxy.moves
SET next_attempt_at = now() + make_interval(secs => ?)
WHERE id IN (
  SELECT id FROM queen_proxy.moves
  WHERE state NOT IN ('done', 'undone') AND next_attempt_at <= now()
    AND NOT ARRAY[source, target] && ARRAY(SELECT slug FROM queen_proxy.cells_out_of_reach)
  LIMIT 16
  FOR UPDATE SKIP LOCKED)
RETURNING id, cluster_id, slug, tenant_id, broker_tenant_uuid, source, target, max_seconds, drop_ephemeral, state,
  copied, undone_because, last_error;

-- name: keep
UPDATE queen_proxy.moves SET next_attempt_at = now() + make_interval(secs => ?) WHERE id = ?;

-- name: failed
UPDATE queen_proxy.moves SET next_attempt_at = now() + interval '1 second', last_error = ? WHERE id = ? AND state = ?;

-- name: advance
-- Of two processes that believe in their claim, one decides between switching and undoing.
UPDATE queen_proxy.moves
SET state = ?, copied = coalesce(?::jsonb, copied), undone_because = coalesce(?, undone_because), last_error = NULL
WHERE id = ? AND state = ?
RETURNING id, cluster_id, slug, tenant_id, broker_tenant_uuid, source, target, max_seconds, drop_ephemeral, state,
  copied, undone_because, last_error;

-- name: switch
UPDATE queen_proxy.clusters SET cell_id = (SELECT id FROM queen_proxy.cells WHERE slug = ?) WHERE id = ?;

-- name: is_unfinished
-- moves_cluster
SELECT EXISTS (SELECT FROM queen_proxy.moves WHERE cluster_id = ? AND state NOT IN ('releasing', 'discarding', 'done', 'undone'));

-- name: unfinished_of_cell
-- moves_due. One cluster whose move has steps left at the cell. The last step of a move needs only one of its cells.
SELECT min(slug) FROM queen_proxy.moves
WHERE state NOT IN ('done', 'undone') AND ?1 IN (source, target)
  AND NOT (state = 'discarding' AND source = ?1) AND NOT (state = 'releasing' AND target = ?1 AND copied -> 'queue_minutes' IS NOT NULL);

-- name: skip_steps_of_cell
-- moves_due. Takes a cell that has no cluster. The moves that wait for it go on without it.
UPDATE queen_proxy.moves
SET state = skip.next, last_error = NULL,
    copied = CASE WHEN skip.next = 'releasing' THEN '{"queue_minutes": 0}' || copied ELSE copied END
FROM (VALUES
  ('source', 'releasing', 'done'), ('source', 'undoing', 'discarding'),
  ('target', 'switched', 'releasing'), ('target', 'releasing', 'releasing'), ('target', 'discarding', 'undone')
) AS skip (side, waiting, next)
WHERE state NOT IN ('done', 'undone') AND state = skip.waiting AND ? = CASE skip.side WHEN 'source' THEN source ELSE target END;

-- name: stays_on
-- Primary keys. Whether a cluster is on a cell, and is not being purged.
SELECT EXISTS (
  SELECT FROM queen_proxy.clusters c JOIN queen_proxy.cells l ON l.id = c.cell_id
  WHERE c.id = ? AND l.slug = ? AND NOT EXISTS (SELECT FROM queen_proxy.purges WHERE cluster_id = c.id));

-- name: horizon
-- Primary key, moves_due. The last move that has begun, and the moves that have steps left.
SELECT coalesce(max(id), 0) AS last_id,
       ARRAY(SELECT id FROM queen_proxy.moves WHERE state NOT IN ('done', 'undone')) AS unfinished_ids
FROM queen_proxy.moves;

-- name: places
-- clusters_broker_tenant_uuid_key, moves_cluster. The clusters of some namespaces, each with its cell and its moves.
SELECT c.broker_tenant_uuid AS namespace, c.slug, l.slug AS cell,
       coalesce((SELECT max(id) FROM queen_proxy.moves WHERE cluster_id = c.id), 0) AS last_move,
       (SELECT jsonb_build_object('cell', source, 'move', id) FROM queen_proxy.moves
        WHERE cluster_id = c.id AND state = 'done' ORDER BY id DESC LIMIT 1) AS last_departure,
       ARRAY(SELECT id FROM queen_proxy.moves WHERE cluster_id = c.id AND state = 'undone') AS undone_moves
FROM queen_proxy.clusters c
JOIN queen_proxy.cells l ON l.id = c.cell_id
WHERE c.broker_tenant_uuid = ANY (?::uuid[]);
