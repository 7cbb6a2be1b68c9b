-- Limits on groups, connections and bytes a second. The stock plans get values well above ordinary
-- use; every other plan stays unlimited.

ALTER TABLE plans
  ADD COLUMN max_groups        bigint,
  ADD COLUMN max_connections   bigint,
  ADD COLUMN max_bytes_per_sec bigint;

UPDATE plans AS p
SET max_groups = s.groups, max_connections = s.connections, max_bytes_per_sec = s.mib * 1048576
FROM (VALUES ('free', 500, 200, 8),
             ('dev', 1500, 500, 16),
             ('pro', 5000, 2000, 32),
             ('dedicated-s', 25000, 10000, 128)) AS s (code, groups, connections, mib)
WHERE p.code = s.code;
