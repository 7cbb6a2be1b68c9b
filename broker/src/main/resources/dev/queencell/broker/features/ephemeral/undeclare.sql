-- By primary key.
DELETE FROM queen.ephemeral_queues WHERE tenant = ? AND name = ?
