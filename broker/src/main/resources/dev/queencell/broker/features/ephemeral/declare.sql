-- By primary key; locks the queue's row, which only the journal writes.
INSERT INTO queen.ephemeral_queues (tenant, name, options) VALUES (?, ?, ?::jsonb)
ON CONFLICT (tenant, name) DO UPDATE SET options = excluded.options
