-- Some of the streams' state of partitions that are gone; by entry_spaces_partition, then the primary key.
SELECT tenant, kind, space, key, version, created_at_micros, updated_at_micros, due_at_micros, e.bytes, attributes,
       NULL::bytea AS value
FROM queen.entry_spaces s JOIN queen.entries e USING (tenant, kind, space)
WHERE s.kind = 'stream' AND s.space = ANY (?)
LIMIT ?
