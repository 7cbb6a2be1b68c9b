-- Which of some partitions have dead letters or a stream's state; by the indexes on the partition.
SELECT p.id FROM unnest(?::bigint[]) AS p (id)
WHERE EXISTS (SELECT FROM queen.dead_letters WHERE partition_id = p.id)
   OR EXISTS (SELECT FROM queen.entry_spaces WHERE kind = 'stream' AND space = p.id::text)
