-- On the stock plans only storage bounds a backlog, so their limits on partitions and message groups lie beyond what it
-- holds. A limit stays if it has a value that no release shipped, or if the audit log shows that somebody set it.
UPDATE plans AS p
SET max_partitions_per_queue = 1000000000
FROM (VALUES ('free', ARRAY[8, 200, 2000]), ('dev', ARRAY[16, 300, 3000]), ('pro', ARRAY[32, 500, 5000]),
             ('dedicated-s', ARRAY[64, 2000, 10000])) AS s (code, shipped)
WHERE p.code = s.code AND p.max_partitions_per_queue = ANY (s.shipped) AND p.max_retained_bytes IS NOT NULL
  AND NOT EXISTS (
    SELECT FROM operations
    WHERE action IN ('plan_created', 'plan_changed') AND target = p.code AND meta -> 'max_partitions_per_queue' IS NOT NULL);

UPDATE plans AS p
SET max_message_groups = 1000000000
FROM (VALUES ('free', 2000), ('dev', 5000), ('pro', 20000), ('dedicated-s', 100000)) AS s (code, shipped)
WHERE p.code = s.code AND p.max_message_groups = s.shipped AND p.max_retained_bytes IS NOT NULL
  AND NOT EXISTS (
    SELECT FROM operations
    WHERE action IN ('plan_created', 'plan_changed') AND target = p.code AND meta -> 'max_message_groups' IS NOT NULL);
