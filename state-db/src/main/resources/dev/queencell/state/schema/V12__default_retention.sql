-- How long a new queue keeps its completed messages; NULL for ever.
ALTER TABLE plans ADD COLUMN default_retention_seconds bigint;

-- The stock plans of a new cell. A database that has known a cell, a tenant or any call keeps its plans.
UPDATE plans SET default_retention_seconds = 86400
WHERE code IN ('free', 'dev', 'pro', 'dedicated-s', 'bench')
  AND NOT EXISTS (SELECT FROM cells)
  AND NOT EXISTS (SELECT FROM tenants)
  AND NOT EXISTS (SELECT FROM operations);

-- What holds the retained bytes, as Holdings has it; NULL until a broker has told.
ALTER TABLE storage_states ADD COLUMN holdings jsonb;
