-- A batch adds to usage_days in its own transaction, so an invoice reads days alone. Days whose minutes were not
-- added up yet get their sums here.
INSERT INTO usage_days (cluster_id, day, op_class, reqs, msgs, bytes_in, bytes_out)
SELECT m.cluster_id, o.day, m.op_class, sum(m.reqs), sum(m.msgs), sum(m.bytes_in), sum(m.bytes_out)
FROM usage_open_days o
JOIN usage_minutes m
  ON m.minute >= o.day::timestamp AT TIME ZONE 'UTC' AND m.minute < (o.day + 1)::timestamp AT TIME ZONE 'UTC'
GROUP BY 1, 2, 3
ON CONFLICT (cluster_id, day, op_class) DO UPDATE
SET reqs = excluded.reqs, msgs = excluded.msgs, bytes_in = excluded.bytes_in, bytes_out = excluded.bytes_out;
DROP TABLE usage_open_days;

CREATE INDEX usage_days_day ON usage_days (day);
CREATE INDEX tally_days_day ON tally_days (day);

-- The minute of a month's first pushed message. Of the earlier months only a cluster's first one is filled in, with
-- the day where the minutes are gone. No proxy needs to hear of it.
ALTER TABLE usage_months ADD COLUMN first_push_at timestamptz;
SET LOCAL queencell.announces = 'on';
UPDATE usage_months AS m
SET first_push_at = coalesce(
  (SELECT min(minute) FROM usage_minutes
   WHERE cluster_id = f.cluster_id AND op_class IN ('push', 'txn') AND msgs > 0
     AND minute >= f.day AT TIME ZONE 'UTC' AND minute < (f.day + interval '1 day') AT TIME ZONE 'UTC'),
  f.day AT TIME ZONE 'UTC')
FROM (
  SELECT cluster_id, min(day)::timestamp AS day FROM usage_days
  WHERE op_class IN ('push', 'txn') AND msgs > 0 GROUP BY cluster_id
) AS f
WHERE m.cluster_id = f.cluster_id AND m.month = date_trunc('month', f.day)::date;

-- Minutes are added up to hours; each count is in one of the two tables, where minute is the row's first minute.
-- These tables and the refusals are rings of six slots, which hold one period each and are truncated in turn. The
-- stored minutes become slot 0, and are added up from there in steps.
CREATE FUNCTION slot_of(minute timestamptz, period_hours integer) RETURNS smallint LANGUAGE sql IMMUTABLE
RETURN mod(floor(extract(epoch FROM minute AT TIME ZONE 'UTC') / 3600)::bigint / period_hours, 6)::smallint;

ALTER TABLE usage_minutes RENAME TO usage_minutes_0;
ALTER TABLE usage_minutes_0 DROP CONSTRAINT usage_minutes_pkey, ADD COLUMN slot smallint NOT NULL DEFAULT 0;
ALTER INDEX usage_minutes_minute RENAME TO usage_minutes_0_minute_idx;

ALTER TABLE refusal_minutes RENAME TO refusal_minutes_0;
ALTER TABLE refusal_minutes_0 DROP CONSTRAINT refusal_minutes_pkey, ADD COLUMN slot smallint NOT NULL DEFAULT 0;
ALTER INDEX refusal_minutes_minute RENAME TO refusal_minutes_0_minute_idx;

CREATE TABLE usage_minutes (LIKE usage_minutes_0 INCLUDING DEFAULTS, PRIMARY KEY (cluster_id, minute, op_class, slot))
PARTITION BY LIST (slot);
CREATE TABLE usage_hours (LIKE usage_minutes_0 INCLUDING DEFAULTS, PRIMARY KEY (cluster_id, minute, op_class, slot))
PARTITION BY LIST (slot);
CREATE TABLE refusal_minutes (LIKE refusal_minutes_0 INCLUDING DEFAULTS, PRIMARY KEY (cluster_id, minute, reason, slot))
PARTITION BY LIST (slot);

ALTER TABLE usage_minutes ATTACH PARTITION usage_minutes_0 FOR VALUES IN (0);
ALTER TABLE refusal_minutes ATTACH PARTITION refusal_minutes_0 FOR VALUES IN (0);

-- Batch after batch updates all rows of the present minute and day. In a page that is half empty each update finds
-- room beside its row, and so leaves no index entry and nothing to vacuum.
ALTER TABLE usage_days SET (fillfactor = 50);

DO $$
DECLARE
  tier text;
BEGIN
  FOREACH tier IN ARRAY ARRAY['usage_minutes', 'usage_hours', 'refusal_minutes'] LOOP
    FOR slot IN (CASE tier WHEN 'usage_hours' THEN 0 ELSE 1 END)..5 LOOP
      EXECUTE format('CREATE TABLE %1$s_%2$s PARTITION OF %1$s FOR VALUES IN (%2$s)', tier, slot);
    END LOOP;
    EXECUTE format('CREATE INDEX %1$s_minute ON %1$s (minute)', tier);
  END LOOP;
  FOR slot IN 0..5 LOOP
    EXECUTE format('ALTER TABLE usage_minutes_%s SET (fillfactor = 50)', slot);
  END LOOP;
END
$$;
