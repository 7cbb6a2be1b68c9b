-- Limits on groups, connections and bytes a second. The stock plans get values well above ordinary
-- use; every other plan stays unlimited.

ALTER TABLE plans
  ADD COLUMN max_groups        bigint,
  ADD COLUMN max_connections   bigint,
  ADD COLUMN max_bytes_per_sec bigint;

UPDATE plans AS p
SET max_groups = s.groups, max_connections = s.connections, max_bytes_per_sec = s.mib * 1048576
FROM (VALUES ('free', 500, 200, 8),
             ('dev', 1500, 500, 12),
             ('pro', 5000, 2000, 16),
             ('dedicated-s', 25000, 10000, 128)) AS s (code, groups, connections, mib)
WHERE p.code = s.code;

-- Refusals of the last two days, by the limit that refused.
CREATE TABLE refusal_minutes (
  cluster_id uuid        NOT NULL,
  minute     timestamptz NOT NULL,
  reason     text        NOT NULL,
  refusals   bigint      NOT NULL,
  PRIMARY KEY (cluster_id, minute, reason)
);
CREATE INDEX refusal_minutes_minute ON refusal_minutes (minute);

-- What an invoice shows beside requests and messages: refusals by limit, and scanned bytes.
CREATE TABLE tally_days (
  cluster_id uuid   NOT NULL,
  day        date   NOT NULL,
  name       text   NOT NULL,
  amount     bigint NOT NULL,
  PRIMARY KEY (cluster_id, day, name)
);

-- Stored bytes over time. A day (UTC) has a row only if the bytes changed on it; last_bytes holds
-- from last_at until the next row. byte_seconds is the day's sum up to last_at.
CREATE TABLE storage_days (
  cluster_id   uuid        NOT NULL,
  day          date        NOT NULL,
  byte_seconds numeric     NOT NULL,
  peak_bytes   bigint      NOT NULL,
  last_bytes   bigint      NOT NULL,
  last_at      timestamptz NOT NULL,
  PRIMARY KEY (cluster_id, day)
);

INSERT INTO storage_days
SELECT cluster_id, (now() AT TIME ZONE 'UTC')::date, 0, retained_bytes, retained_bytes, now()
FROM storage_states
WHERE retained_bytes > 0;

-- A trigger, so that every way of changing the stored bytes counts, a cluster's deletion too.
CREATE FUNCTION note_stored_bytes() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  old_bytes bigint := coalesce(OLD.retained_bytes, 0);
  new_bytes bigint := coalesce(NEW.retained_bytes, 0);
BEGIN
  IF old_bytes <> new_bytes THEN
    INSERT INTO queen_proxy.storage_days AS d
    VALUES (coalesce(NEW.cluster_id, OLD.cluster_id), (now() AT TIME ZONE 'UTC')::date,
            old_bytes * extract(epoch FROM now() - date_trunc('day', now(), 'UTC')),
            greatest(old_bytes, new_bytes), new_bytes, now())
    ON CONFLICT (cluster_id, day) DO UPDATE
    SET byte_seconds = d.byte_seconds + d.last_bytes * greatest(0, extract(epoch FROM now() - d.last_at)),
        peak_bytes = greatest(d.peak_bytes, new_bytes),
        last_bytes = new_bytes,
        last_at = greatest(d.last_at, now());
  END IF;
  RETURN NULL;
END $$;

CREATE TRIGGER note_stored_bytes AFTER INSERT OR UPDATE OR DELETE ON storage_states
FOR EACH ROW EXECUTE FUNCTION note_stored_bytes();
