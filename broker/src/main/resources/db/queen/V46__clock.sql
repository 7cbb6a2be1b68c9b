-- How broker time, in which all timestamps and deadlines are stored, relates to the machine's clocks (Timeline).
CREATE TABLE clock (
  only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row),
  -- In this boot of the owner's machine, broker time was base_micros when the monotonic clock read base_nanos.
  boot_id text NOT NULL DEFAULT '',
  base_micros bigint NOT NULL DEFAULT 0,
  base_nanos bigint NOT NULL DEFAULT 0,
  -- Three numbers for each period: its start, its offset from the wall clock, and the estimated outage before it.
  periods bigint[] NOT NULL DEFAULT '{0, 0, 0}'
);
INSERT INTO clock DEFAULT VALUES;

-- How far the versions of entries are ahead of broker time, after a tenant has come from a cell with a later time.
ALTER TABLE safe_time ADD COLUMN version_lead bigint NOT NULL DEFAULT 0;

-- What a move adds to the times of the arriving tenant; null before its first copy.
ALTER TABLE tenant_moves ADD COLUMN shift_micros bigint;

-- Finds the schedules among a tenant's timers after a step of the wall clock.
CREATE INDEX entries_schedules ON entries (tenant) WHERE kind = 'timer' AND strpos(attributes, '"schedule":{') > 0;
