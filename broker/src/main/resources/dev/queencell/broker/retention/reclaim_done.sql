-- The highest id of all stays, so that it is never reused.
DELETE FROM queen.reclaims
WHERE partition_id = ANY (?)
  AND partition_id < greatest((SELECT max(id) FROM queen.partitions), (SELECT max(partition_id) FROM queen.reclaims))
