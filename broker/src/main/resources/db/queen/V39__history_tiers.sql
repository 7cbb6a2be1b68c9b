-- History gets coarser with age: a queue's minutes are added up to hours, and its hours to days. Each count is in one
-- of the three tables. In all of them, minute is the first minute of the row, counted from the epoch.
--
-- Each table is a ring of six slots, which hold one period each and are truncated in turn. The stored minutes become
-- slot 0, and are added up from there in steps.
ALTER TABLE queue_minutes RENAME TO queue_minutes_0;
ALTER TABLE queue_minutes_0 DROP CONSTRAINT queue_minutes_pkey, ADD COLUMN slot smallint NOT NULL DEFAULT 0;
DROP INDEX queue_minutes_minute;

ALTER TABLE cell_minutes RENAME TO cell_minutes_0;
ALTER TABLE cell_minutes_0 DROP CONSTRAINT cell_minutes_pkey, ADD COLUMN slot smallint NOT NULL DEFAULT 0;

CREATE TABLE cell_minutes (LIKE cell_minutes_0 INCLUDING DEFAULTS, PRIMARY KEY (minute, slot)) PARTITION BY LIST (slot);

DO $$
DECLARE
  tier text;
BEGIN
  FOREACH tier IN ARRAY ARRAY['queue_minutes', 'queue_hours', 'queue_days'] LOOP
    EXECUTE format('CREATE TABLE %s (LIKE queue_minutes_0 INCLUDING DEFAULTS, PRIMARY KEY (queue_id, minute, slot))'
      ' PARTITION BY LIST (slot)', tier);
    -- Only a statement that names this expression gets the index on time. In a slot without statistics the planner
    -- would take a plain index for one queue's minutes too, and read all queues' rows for each queue.
    EXECUTE format('CREATE INDEX %1$s_minute ON %1$s ((minute + 0))', tier);
  END LOOP;

  ALTER TABLE queue_minutes ATTACH PARTITION queue_minutes_0 FOR VALUES IN (0);
  ALTER TABLE cell_minutes ATTACH PARTITION cell_minutes_0 FOR VALUES IN (0);
  FOREACH tier IN ARRAY ARRAY['queue_minutes', 'queue_hours', 'queue_days', 'cell_minutes'] LOOP
    FOR slot IN (CASE WHEN tier LIKE '%minutes' THEN 1 ELSE 0 END)..5 LOOP
      EXECUTE format('CREATE TABLE %1$s_%2$s PARTITION OF %1$s FOR VALUES IN (%2$s)', tier, slot);
    END LOOP;
  END LOOP;
END
$$;
