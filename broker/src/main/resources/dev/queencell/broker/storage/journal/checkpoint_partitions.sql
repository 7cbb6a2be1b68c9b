-- Reads the primary key backwards to each row's newest version; only the journal updates these rows. All columns of a
-- row are as of one instant, and describe the segments below next_offset.
UPDATE queen.partitions p
SET first_offset = n.first_offset, next_offset = n.next_offset, segment_count = n.segment_count,
  retained_bytes = n.retained_bytes, oldest_at_micros = n.oldest_at_micros, newest_at_micros = n.newest_at_micros,
  sweep_due = n.sweep_due, generation = queen.next_generation(p.generation, p.ctid)
FROM unnest(?::bigint[], ?::bigint[], ?::bigint[], ?::integer[], ?::bigint[], ?::bigint[], ?::bigint[], ?::boolean[])
  AS n (id, first_offset, next_offset, segment_count, retained_bytes, oldest_at_micros, newest_at_micros, sweep_due)
WHERE p.ctid = (SELECT ctid FROM queen.partitions WHERE id = n.id ORDER BY generation DESC LIMIT 1)
