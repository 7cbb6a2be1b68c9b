-- Entries, the sums of their spaces and the commit's mark, each by its primary key. Only the journal writes them.
-- ANY keeps the planner from passing over a table that it believes to be tiny.
MERGE INTO queen.entries e
USING unnest(?::uuid[], ?::text[], ?::text[], ?::text[], ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[], ?::int[],
             ?::text[], ?::bytea[])
  AS n (tenant, kind, space, key, version, created, updated, due, bytes, attributes, value)
ON e.tenant = ANY (ARRAY[n.tenant]) AND (e.kind, e.space, e.key) = (n.kind, n.space, n.key)
WHEN MATCHED AND n.value IS NULL THEN DELETE
WHEN MATCHED THEN UPDATE SET
  version = n.version, updated_at_micros = n.updated, created_at_micros = n.created, due_at_micros = n.due,
  bytes = n.bytes, attributes = n.attributes, value = n.value
WHEN NOT MATCHED AND n.value IS NOT NULL THEN
  INSERT (tenant, kind, space, key, version, created_at_micros, updated_at_micros, due_at_micros, bytes, attributes, value)
  VALUES (n.tenant, n.kind, n.space, n.key, n.version, n.created, n.updated, n.due, n.bytes, n.attributes, n.value);

MERGE INTO queen.entry_spaces s
USING unnest(?::uuid[], ?::text[], ?::text[], ?::bigint[], ?::bigint[]) AS n (tenant, kind, space, entries, bytes)
ON s.tenant = ANY (ARRAY[n.tenant]) AND (s.kind, s.space) = (n.kind, n.space)
WHEN MATCHED AND s.entries + n.entries = 0 THEN DELETE
WHEN MATCHED THEN UPDATE SET entries = s.entries + n.entries, bytes = s.bytes + n.bytes
WHEN NOT MATCHED AND n.entries > 0 THEN
  INSERT (tenant, kind, space, entries, bytes) VALUES (n.tenant, n.kind, n.space, n.entries, n.bytes);

INSERT INTO queen.entry_marks (epoch, version) VALUES (?, ?)
ON CONFLICT (epoch) DO UPDATE SET version = excluded.version
