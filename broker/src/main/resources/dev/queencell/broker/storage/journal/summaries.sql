-- name: insert
INSERT INTO queen.absent_tenants (tenant, wake_at_micros, heap_bytes, queues, partitions, groups, messages, pending,
  stored_bytes, fingerprint, backlog, dormant_at_micros, troubled_groups, dead_letters, dead_letter_bytes,
  deepest_queue, deepest_letters, queues_with_pending, leases, leased_messages, target_due_micros, inventory)
VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?);

-- name: delete
-- By primary key.
DELETE FROM queen.absent_tenants WHERE tenant = ANY (?::uuid[]);

-- name: save_queues
-- Checks each queue by its primary key.
INSERT INTO queen.saved_queues (queue_id, state) SELECT unnest(?::bigint[]), unnest(?::bytea[])
ON CONFLICT (queue_id) DO UPDATE SET state = excluded.state;

-- name: delete_saved_queues
-- By primary key.
DELETE FROM queen.saved_queues WHERE queue_id = ANY (?::bigint[]);
