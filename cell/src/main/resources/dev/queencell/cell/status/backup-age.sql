-- The seconds since the last backup of a cell began; no row before its first. Reads cells_slug_key.
SELECT extract(epoch FROM now() - backed_up_at)::bigint FROM queen_proxy.cells WHERE slug = ? AND backed_up_at IS NOT NULL
