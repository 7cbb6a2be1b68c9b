-- name: new_segments
-- The segments of the session's page and span of time. Times rise with offsets, so the primary key is read backwards to
-- the last older segment. "+ 0" keeps the planner from the index on time, and OFFSET from reading all tenants' segments.
-- Segments below the first offset only wait for their table slot to be truncated.
SELECT t.*
FROM queen.partitions p
CROSS JOIN LATERAL (
  SELECT * FROM queen.segments
  WHERE partition_id = p.id AND base_offset + message_count > p.first_offset
    AND created_at_micros + 0 >= current_setting('queen.from_micros')::bigint
    AND created_at_micros + 0 < current_setting('queen.until_micros')::bigint
    AND base_offset > coalesce((
      SELECT base_offset FROM queen.segments
      WHERE partition_id = p.id
        AND current_setting('queen.from_micros')::bigint > 0
        AND created_at_micros + 0 < current_setting('queen.from_micros')::bigint
      ORDER BY base_offset DESC LIMIT 1), -9223372036854775807)
  OFFSET 0) t
WHERE p.id = ANY ((SELECT current_setting('queen.partitions')::bigint[])::bigint[])

-- name: new_transaction_hashes
-- Like new_segments, for the deduplication keys, which outlive their segments.
SELECT t.*
FROM queen.partitions p
CROSS JOIN LATERAL (
  SELECT * FROM queen.transaction_hashes
  WHERE partition_id = p.id
    AND created_at_micros + 0 >= current_setting('queen.from_micros')::bigint
    AND created_at_micros + 0 < current_setting('queen.until_micros')::bigint
    AND base_offset > coalesce((
      SELECT base_offset FROM queen.transaction_hashes
      WHERE partition_id = p.id
        AND current_setting('queen.from_micros')::bigint > 0
        AND created_at_micros + 0 < current_setting('queen.from_micros')::bigint
      ORDER BY base_offset DESC LIMIT 1), -9223372036854775807)
  OFFSET 0) t
WHERE p.id = ANY ((SELECT current_setting('queen.partitions')::bigint[])::bigint[])

-- name: shift
-- The microseconds to add to the times of something that was stored at a broker time.
(SELECT current_setting('queen.shifts')::bigint[])[width_bucket(%s, (SELECT current_setting('queen.periods')::bigint[]))]

-- name: shifted_micros
-- Zero and null stand for no time.
CASE WHEN %1$s > 0 AND %3$s THEN greatest(1, %1$s + %2$s) ELSE %1$s END

-- name: shifted_array
ARRAY(SELECT %s FROM unnest(%s) WITH ORDINALITY AS one (micros, place) ORDER BY place)

-- name: shifted_timestamp
CASE WHEN %1$s > 'epoch' THEN %1$s + %2$s * interval '1 microsecond' ELSE %1$s END

-- name: shifted_json
-- Shifts a number in JSON. No user's text can match: its quotes are escaped.
coalesce((
  SELECT replace(%1$s::text, found[1] || micros, found[1] || (micros + %2$s))::%4$s
  FROM regexp_match(%1$s::text, '([{, ]"%3$s": ?)([1-9][0-9]{0,17})') found, CAST(found[2] AS bigint) micros), %1$s)

-- name: has_rows
SELECT count(*) FROM (SELECT FROM queen.%s t WHERE %s LIMIT 1) one;

-- name: delete_rows
-- A bounded number, so that the writer never waits long for a row. A ctid is unique only within one partition, so
-- the condition is checked again; IS TRUE keeps the planner from reading all rows of the tenant for that.
DELETE FROM queen.%1$s t WHERE ctid = ANY (ARRAY(SELECT ctid FROM queen.%1$s t WHERE %2$s LIMIT 5000)) AND (%2$s) IS TRUE;

-- name: of_page
t.id = ANY ((SELECT current_setting('queen.partitions')::bigint[])::bigint[])

-- name: leave_to_retention
-- Primary key.
INSERT INTO queen.tenant_reclaims (tenant) VALUES (current_setting('queen.tenant')::uuid)
ON CONFLICT (tenant) DO UPDATE SET revision = tenant_reclaims.revision + 1;
