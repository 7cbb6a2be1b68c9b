-- name: names
-- Sorts the whole table, which has a few rows for each version.
SELECT name FROM queen_proxy.library_files ORDER BY kept_at, name;

-- name: content
-- By library_files_pkey.
SELECT content FROM queen_proxy.library_files WHERE name = ?;

-- name: keep
-- By library_files_pkey; locks that row, and rewrites it only for another content.
INSERT INTO queen_proxy.library_files AS kept (name, content) VALUES (?, ?)
ON CONFLICT (name) DO UPDATE SET content = excluded.content WHERE kept.content <> excluded.content;
