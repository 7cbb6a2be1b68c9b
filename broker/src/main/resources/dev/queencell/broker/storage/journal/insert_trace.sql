-- The tenant's sum is found by its generation and not by its ctid, since the deletion of traces updates it too. A new
-- sum starts above the generations of a deleted one.
WITH t AS (
  INSERT INTO queen.traces
    (id, tenant, partition_id, transaction_key, transaction_id, consumer_group, event_type, data, names,
     created_at_micros)
  VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
  RETURNING *
), counted AS (
  INSERT INTO queen.trace_sums AS s (tenant, bytes, generation)
  SELECT tenant, queen.trace_bytes(data, transaction_id, event_type, names),
    coalesce(
      (SELECT generation FROM queen.trace_sums WHERE tenant = t.tenant ORDER BY generation DESC LIMIT 1),
      created_at_micros)
  FROM t
  ON CONFLICT (tenant, generation)
    DO UPDATE SET bytes = s.bytes + excluded.bytes, generation = queen.next_generation(s.generation, s.ctid)
)
INSERT INTO queen.trace_names
  (tenant, name, created_at_micros, trace_id, queue_id, partition_id, transaction_key)
SELECT t.tenant, n, t.created_at_micros, t.id, ?::bigint, t.partition_id, t.transaction_key
FROM t, unnest(t.names) AS n
