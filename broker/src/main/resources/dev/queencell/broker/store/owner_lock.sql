-- Contenders queue here; what each then reads is what the one before has committed. The commit waits for no
-- standby, which would keep the row locked: a new owner has a later commit confirmed before it serves.
SELECT epoch, set_config('synchronous_commit', 'local', true) FROM queen.owner FOR UPDATE
