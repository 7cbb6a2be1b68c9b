-- name: put
-- By the primary key; only the journal writes the table.
INSERT INTO queen.default_retentions (tenant, seconds) VALUES (?, ?)
ON CONFLICT (tenant) DO UPDATE SET seconds = excluded.seconds;

-- name: forget
-- By the primary key.
DELETE FROM queen.default_retentions WHERE tenant = ?;
