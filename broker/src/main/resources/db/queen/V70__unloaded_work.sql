-- An unloaded tenant's part of the cell's status.
ALTER TABLE absent_tenants
  ADD COLUMN queues_with_pending bigint NOT NULL DEFAULT 0,
  ADD COLUMN leases bigint NOT NULL DEFAULT 0,
  ADD COLUMN leased_messages bigint NOT NULL DEFAULT 0;

-- Only a load can count these figures, so the broker loads each tenant with a backlog once, in the background.
UPDATE absent_tenants SET wake_at_micros = 0 WHERE pending > 0;
