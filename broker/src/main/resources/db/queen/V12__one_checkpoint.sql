-- An earlier broker may have had several writers, and may have been killed before one of them wrote its first mark.
-- The marks go back to the oldest segment that its partition's row does not count, so that they cover all partitions.
-- One step of the segments' primary key for each partition.
SET LOCAL jit = off;

UPDATE checkpoints SET created_at_micros = least(created_at_micros, (
  SELECT min(uncounted.created_at_micros)
  FROM partitions p, LATERAL (
    SELECT s.created_at_micros FROM segments s
    WHERE s.partition_id = p.id AND s.base_offset >= p.next_offset
    ORDER BY s.base_offset LIMIT 1) uncounted));
