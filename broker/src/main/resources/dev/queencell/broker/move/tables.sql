-- name: all
-- The tables of the schema with the columns that can be written.
SELECT quote_ident(c.relname) AS name,
  array_agg(quote_ident(a.attname) ORDER BY a.attname) AS columns,
  array_agg(format_type(a.atttypid, NULL) ORDER BY a.attname) AS types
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
t.partition_id IN (
  SELECT p.id FROM queen.partitions p JOIN queen.queues q ON q.id = p.queue_id
  WHERE q.tenant = current_setting('queen.tenant')::uuid)

-- name: kept_segments
-- Segments below the first offset only wait for their table slot to be truncated. The array keeps the planner
-- from reading all tenants' segments.
t.partition_id = ANY (ARRAY(
  SELECT p.id FROM queen.partitions p JOIN queen.queues q ON q.id = p.queue_id
  WHERE q.tenant = current_setting('queen.tenant')::uuid))
AND t.base_offset + t.message_count > (SELECT first_offset FROM queen.partitions WHERE id = t.partition_id)

-- name: has_rows
SELECT count(*) FROM (SELECT FROM queen.%s t WHERE %s LIMIT 1) one;

-- name: delete_rows
-- A bounded number, so that the writer never waits long for a row. A ctid is unique only within one partition, so
-- the condition is checked again; IS TRUE keeps the planner from reading all rows of the tenant for that.
DELETE FROM queen.%1$s t WHERE ctid = ANY (ARRAY(SELECT ctid FROM queen.%1$s t WHERE %2$s LIMIT 5000)) AND (%2$s) IS TRUE;
