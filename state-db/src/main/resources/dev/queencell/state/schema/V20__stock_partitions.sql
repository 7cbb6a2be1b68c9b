-- The stock plans of a new cell. A database that has known a cell, a tenant or any call keeps its plans.
-- With a partition for each entity, a short outage of the consumers must not reach the cap.
UPDATE plans AS p
SET max_partitions_per_queue = s.partitions
FROM (VALUES ('free', 2000), ('dev', 3000), ('pro', 5000), ('dedicated-s', 10000)) AS s (code, partitions)
WHERE p.code = s.code
  AND NOT EXISTS (SELECT FROM cells)
  AND NOT EXISTS (SELECT FROM tenants)
  AND NOT EXISTS (SELECT FROM operations);
