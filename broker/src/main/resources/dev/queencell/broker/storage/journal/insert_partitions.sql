-- Takes the generation of an existing partition with the name, so that the unique index rejects the duplicate.
INSERT INTO queen.partitions (id, queue_id, name, created_at_micros, generation)
SELECT n.*, coalesce((
  SELECT generation FROM queen.partitions WHERE queue_id = n.queue_id AND name = n.name
  ORDER BY generation DESC LIMIT 1), 0)
FROM unnest(?::bigint[], ?::bigint[], ?::text[], ?::bigint[]) AS n (id, queue_id, name, created_at_micros)
