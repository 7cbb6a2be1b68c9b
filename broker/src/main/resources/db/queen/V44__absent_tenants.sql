-- What the owner knows of a tenant whose queues are not in its memory. The owner writes the row when it unloads the
-- tenant, and deletes the row before it changes anything of the tenant. A tenant with queues and without a row is
-- loaded in the background after a start, so any row may be deleted while no broker runs.
CREATE TABLE absent_tenants (
  tenant uuid PRIMARY KEY,
  wake_at_micros bigint NOT NULL,
  heap_bytes bigint NOT NULL,
  queues bigint NOT NULL,
  partitions bigint NOT NULL,
  groups bigint NOT NULL,
  messages bigint NOT NULL,
  pending bigint NOT NULL,
  stored_bytes bigint NOT NULL,
  fingerprint bigint NOT NULL,
  backlog bigint NOT NULL,
  dormant_at_micros bigint NOT NULL,
  troubled_groups bigint NOT NULL,
  dead_letters bigint NOT NULL,
  dead_letter_bytes bigint NOT NULL,
  deepest_queue text,
  deepest_letters bigint NOT NULL,
  -- JSON: the size of each queue, for the proxy's limits.
  inventory text NOT NULL
);
