-- Entries and the commit's mark. Only the journal writes them. Reads each primary key
-- backwards to the row's newest version.
-- A new entry is not looked up, which would visit all deleted versions of its key. Its version is above their generations.
MERGE INTO queen.entries e
USING unnest(?::uuid[], ?::text[], ?::text[], ?::text[], ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[], ?::int[],
             ?::text[], ?::bytea[], ?::boolean[])
  AS n (tenant, kind, space, key, version, created, updated, due, bytes, attributes, value, stored)
ON e.ctid = (
  SELECT ctid FROM queen.entries
  WHERE n.stored AND (tenant, kind, space, key) = (n.tenant, n.kind, n.space, n.key)
  ORDER BY generation DESC LIMIT 1)
WHEN MATCHED AND n.value IS NULL THEN DELETE
WHEN MATCHED THEN UPDATE SET
  version = n.version, updated_at_micros = n.updated, created_at_micros = n.created, due_at_micros = n.due,
  bytes = n.bytes, attributes = n.attributes, value = n.value, generation = queen.next_generation(e.generation, e.ctid)
WHEN NOT MATCHED AND n.value IS NOT NULL THEN
  INSERT (tenant, kind, space, key, version, created_at_micros, updated_at_micros, due_at_micros, bytes, attributes, value,
    generation)
  VALUES (n.tenant, n.kind, n.space, n.key, n.version, n.created, n.updated, n.due, n.bytes, n.attributes, n.value,
    n.version);

INSERT INTO queen.entry_marks AS m (epoch, version, generation)
SELECT n.*,
  coalesce((SELECT generation FROM queen.entry_marks WHERE epoch = n.epoch ORDER BY generation DESC LIMIT 1), 0)
FROM (SELECT ?::bigint, ?::bigint) AS n (epoch, version)
ON CONFLICT (epoch, generation)
  DO UPDATE SET version = excluded.version, generation = queen.next_generation(m.generation, m.ctid)
