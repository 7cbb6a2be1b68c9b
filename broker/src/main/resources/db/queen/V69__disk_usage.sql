-- One row with the tenants that take most of the disk, and the stored and dead bytes of each together. The next owner
-- takes as dead what a tenant no longer stores of these bytes. See DiskUsage in the broker.
CREATE TABLE disk_usage (
  id      boolean PRIMARY KEY DEFAULT true CHECK (id),
  tenants uuid[] NOT NULL,
  bytes   bigint[] NOT NULL
);
