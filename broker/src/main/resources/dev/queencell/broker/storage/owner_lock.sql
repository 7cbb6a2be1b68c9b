-- Contenders queue here, and each then reads what the previous one has committed. The commit waits for no standby,
-- which would keep the row locked: a new owner has a later commit confirmed before it serves.
SELECT epoch, set_config('synchronous_commit', 'local', true) FROM queen.owner FOR UPDATE
