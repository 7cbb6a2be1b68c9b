-- Walks the primary key of entry_spaces, one partition in each step, and reads the query's range of the primary key of
-- entries there. Ends once it has listed enough partitions, or has read too many rows. State that has outlived its
-- partition or queue is not listed. Takes no locks.
WITH RECURSIVE asked AS (SELECT ?::uuid AS tenant, ?::bigint AS rows_max),
walk (space, updated_at_micros, queue_id, queue, partition, listed, rows_read) AS (
  SELECT ?::text COLLATE "C", NULL::bigint, NULL::bigint, NULL::text, NULL::text COLLATE "C", 0, 0::bigint
  UNION ALL
  SELECT next.space, state.updated_at_micros, named.queue_id, named.queue, named.partition,
         walk.listed + (named.queue_id IS NOT NULL)::integer, walk.rows_read + 1 + state.rows_read
  FROM walk
  CROSS JOIN asked
  CROSS JOIN LATERAL (
    SELECT space FROM queen.entry_spaces
    WHERE tenant = asked.tenant AND kind = 'stream' AND space > walk.space
      AND walk.rows_read < asked.rows_max
    ORDER BY space
    LIMIT 1) next
  CROSS JOIN LATERAL (
    SELECT count(*) AS rows_read, max(updated_at_micros) AS updated_at_micros
    FROM (
      SELECT updated_at_micros FROM queen.entries
      WHERE tenant = asked.tenant AND kind = 'stream' AND space = next.space AND key >= ? AND key < ?
      ORDER BY key
      LIMIT asked.rows_max) own) state
  LEFT JOIN LATERAL (
    SELECT p.queue_id, q.name AS queue, p.name AS partition
    FROM queen.partitions p JOIN queen.queues q ON q.id = p.queue_id
    WHERE p.id = next.space::bigint AND state.updated_at_micros <= ?
    LIMIT 1) named ON true
  WHERE walk.listed < ?)
SELECT space, updated_at_micros, queue_id, queue, partition, queue_id IS NOT NULL AS is_listed,
       rows_read >= rows_max AS exhausts_rows
FROM walk, asked
WHERE queue_id IS NOT NULL OR rows_read >= rows_max
ORDER BY space
