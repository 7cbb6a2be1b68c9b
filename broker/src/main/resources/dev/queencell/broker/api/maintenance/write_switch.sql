-- One row by its primary key; locks that row only.
INSERT INTO queen.maintenance (enabled, name) VALUES (?, ?)
ON CONFLICT (name) DO UPDATE SET enabled = excluded.enabled, changed_at = now()
