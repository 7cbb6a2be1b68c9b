-- Tenants take turns at firing timers and pruning keys, so due entries are found by tenant.
DROP INDEX entries_due;
CREATE INDEX entries_due ON entries (tenant, kind, due_at_micros)
  WHERE due_at_micros IS NOT NULL AND kind IN ('kv', 'timer');
