-- By primary key.
SELECT tenant, name, options FROM queen.ephemeral_queues WHERE tenant = ?
