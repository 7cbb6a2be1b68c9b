-- Compare and set by revision (2 follows the highest), in the order of the arrays (sorted). Reads the primary key
-- backwards to each row's newest version. The whole transaction fails if fewer rows than the last parameter have the
-- expected revision: all must, or none for cursors that are restored from the log. In FROM, unnest would first copy
-- each array into a store of its own.
WITH changed AS (
  UPDATE queen.cursors c
  SET revision = n.revision, committed = n.committed, lease_high = n.lease_high, lease_low = n.lease_low,
    lease_end = n.lease_end,
    lease_until = timestamptz 'epoch' + nullif(n.lease_until_micros, 0) * interval '1 microsecond',
    attempts = n.attempts, attempt_base = n.attempt_base, retries = n.retries,
    generation = queen.next_generation(c.generation, c.ctid)
  FROM (
    SELECT unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::integer[]), unnest(?::bigint[]),
      unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[]),
      unnest(?::integer[]), unnest(?::bigint[]), unnest(?::integer[])
  ) AS n (partition_id, group_id, revision, committed, lease_high, lease_low, lease_end,
    lease_until_micros, attempts, attempt_base, retries)
  WHERE c.ctid = (
    SELECT ctid FROM queen.cursors WHERE partition_id = n.partition_id AND group_id = n.group_id
    ORDER BY generation DESC LIMIT 1)
    AND (c.revision = n.revision - 1 OR (n.revision = 2 AND c.revision = 2147483647))
  RETURNING 1
)
SELECT 1 / (CASE WHEN count(*) >= ? THEN 1 ELSE 0 END) FROM changed
