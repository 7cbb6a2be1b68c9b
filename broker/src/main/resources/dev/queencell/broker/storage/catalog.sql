-- name: all
-- The tables of the schema with the columns that can be written; partition_id comes first.
SELECT quote_ident(c.relname) AS name,
  array_agg(quote_ident(a.attname) ORDER BY a.attname <> 'partition_id', a.attname) AS columns,
  array_agg(format_type(a.atttypid, NULL) ORDER BY a.attname <> 'partition_id', a.attname) AS types
FROM pg_class c
JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = ''
WHERE c.relnamespace = 'queen'::regnamespace AND c.relkind IN ('r', 'p') AND NOT c.relispartition
GROUP BY c.relname
ORDER BY c.relname;

-- name: by_tenant
t.tenant = current_setting('queen.tenant')::uuid

-- name: by_queue
t.queue_id IN (SELECT id FROM queen.queues WHERE tenant = current_setting('queen.tenant')::uuid)

-- name: by_partition
t.partition_id = ANY ((SELECT current_setting('queen.partitions')::bigint[])::bigint[])

-- name: next_partitions
-- The next partitions of a queue from a name on; a bounded number, by the unique index.
SELECT id, name FROM queen.partitions WHERE queue_id = ? AND name >= ? ORDER BY name LIMIT ?
