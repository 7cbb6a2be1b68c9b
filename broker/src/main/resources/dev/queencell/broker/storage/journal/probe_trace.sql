-- Did a commit in doubt happen? By primary key.
SELECT 1 FROM queen.traces WHERE id = ?
