-- The totals of spaces. Reads the primary key backwards, down to the generation that the journal has cached: see
-- SpaceGenerations.
MERGE INTO queen.entry_spaces s
USING unnest(?::uuid[], ?::text[], ?::text[], ?::bigint[], ?::bigint[], ?::bigint[])
  AS n (tenant, kind, space, entries, bytes, last_generation)
  CROSS JOIN (SELECT ?::bigint AS generation) next
ON s.ctid = (
  SELECT ctid FROM queen.entry_spaces
  WHERE (tenant, kind, space) = (n.tenant, n.kind, n.space) AND generation >= n.last_generation
  ORDER BY generation DESC LIMIT 1)
WHEN MATCHED AND s.entries + n.entries = 0 THEN DELETE
WHEN MATCHED THEN UPDATE SET entries = s.entries + n.entries, bytes = s.bytes + n.bytes, generation = next.generation
WHEN NOT MATCHED AND n.entries > 0 THEN
  INSERT (tenant, kind, space, entries, bytes, generation)
  VALUES (n.tenant, n.kind, n.space, n.entries, n.bytes, next.generation)
