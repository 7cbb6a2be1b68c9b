-- name: append
INSERT INTO queen.cursor_log (stamp, cursors, leases) VALUES (?, ?, ?)

-- name: delete
-- A range of the primary key, which skips the rows of earlier checkpoints that an old snapshot keeps.
DELETE FROM queen.cursor_log WHERE stamp >= ?

-- name: read
-- All rows, which are those of the last seconds of a term, in the order of the primary key.
SELECT stamp, cursors
FROM queen.cursor_log
ORDER BY stamp

-- name: leases
-- The same rows.
SELECT leases FROM queen.cursor_log ORDER BY stamp

-- name: probe
-- Did a commit in doubt happen? By primary key.
SELECT FROM queen.cursor_log WHERE stamp = ?
