-- A limit on schedules. The stock plans get values; every other plan stays unlimited.
ALTER TABLE plans ADD COLUMN max_schedules bigint;

UPDATE plans AS p
SET max_schedules = s.schedules
FROM (VALUES ('free', 50), ('dev', 200), ('pro', 1000), ('dedicated-s', 10000)) AS s (code, schedules)
WHERE p.code = s.code;

-- The broker's count of a cluster's scheduled runs, as far as it is billed. since_micros is when the broker began
-- that count.
CREATE TABLE billed_runs (
  cluster_id   uuid   PRIMARY KEY REFERENCES clusters (id) ON DELETE CASCADE,
  since_micros bigint NOT NULL,
  total        bigint NOT NULL
);
