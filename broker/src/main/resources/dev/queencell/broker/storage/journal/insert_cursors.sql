-- Takes the generation of an existing row for the cursor, so that the primary key rejects the duplicate.
INSERT INTO queen.cursors (partition_id, group_id, revision, committed, lease_high, lease_low, lease_end,
  lease_until, attempts, attempt_base, retries, generation)
SELECT partition_id, group_id, revision, committed, lease_high, lease_low, lease_end,
  timestamptz 'epoch' + nullif(lease_until_micros, 0) * interval '1 microsecond',
  attempts, attempt_base, retries,
  coalesce((
    SELECT generation FROM queen.cursors WHERE partition_id = n.partition_id AND group_id = n.group_id
    ORDER BY generation DESC LIMIT 1), 0)
FROM unnest(?::bigint[], ?::bigint[], ?::integer[], ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[],
    ?::bigint[], ?::integer[], ?::bigint[], ?::integer[])
  AS n (partition_id, group_id, revision, committed, lease_high, lease_low, lease_end,
    lease_until_micros, attempts, attempt_base, retries)
