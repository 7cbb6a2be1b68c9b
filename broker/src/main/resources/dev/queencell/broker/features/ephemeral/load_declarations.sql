-- The whole table, once in a term. The memory for ephemeral queues bounds its rows.
SELECT tenant, name, options FROM queen.ephemeral_queues
