-- name: insert
INSERT INTO queen_proxy.cells (slug, base_url, standby_urls, capacity_slots, region, class, cell_secret)
VALUES (?, ?, coalesce(?::text[], '{}'), ?, coalesce(?, 'local'), coalesce(?, 'shared'), ?)
ON CONFLICT (slug) DO NOTHING
RETURNING id AS cell_id, slug, base_url, standby_urls, capacity_slots AS capacity, region, class, cell_secret;

-- name: lock
SELECT id AS cell_id, slug, base_url, standby_urls, capacity_slots AS capacity, region, class, cell_secret
FROM queen_proxy.cells
WHERE slug = ?
FOR UPDATE;

-- name: update
-- NULL keeps a value. Yields nothing where all values stay.
UPDATE queen_proxy.cells
SET (base_url, standby_urls, capacity_slots, region, class, cell_secret)
  = (?2, ?3, coalesce(?4, capacity_slots), coalesce(?5, region), coalesce(?6, class), coalesce(?7, cell_secret))
WHERE slug = ?1 AND (base_url, standby_urls, capacity_slots, region, class, cell_secret) IS DISTINCT FROM
    (?2, ?3, coalesce(?4, capacity_slots), coalesce(?5, region), coalesce(?6, class), coalesce(?7, cell_secret))
RETURNING id AS cell_id, slug, base_url, standby_urls, capacity_slots AS capacity, region, class, cell_secret;

-- name: list
-- clusters_cell
SELECT id AS cell_id, slug, base_url, standby_urls, capacity_slots AS capacity, region, class,
       cell_secret IS NOT NULL AS has_secret,
       (SELECT count(*) FROM queen_proxy.clusters c WHERE c.cell_id = cells.id) AS clusters
FROM queen_proxy.cells
ORDER BY slug
LIMIT ?;

-- name: by_reference
-- By slug or id; there are few cells.
SELECT id AS cell_id, slug, base_url, standby_urls, capacity_slots AS capacity, region, class, cell_secret
FROM queen_proxy.cells
WHERE slug = ?1 OR id::text = lower(?1);

-- name: roomiest
-- clusters_cell. Among the cells of the plan's class, or among all where that class has none. A cell
-- without a capacity is never full, and compares as one of the given capacity. The clusters of a lone cell
-- without a capacity are not counted.
SELECT l.slug
FROM queen_proxy.cells l
JOIN queen_proxy.plans p ON p.id = ?
CROSS JOIN LATERAL (
  SELECT count(*) AS clusters FROM queen_proxy.clusters c
  WHERE c.cell_id = l.id AND (l.capacity_slots IS NOT NULL OR (SELECT count(*) FROM queen_proxy.cells) > 1)
) used
WHERE (l.class = p.cell_class OR NOT EXISTS (SELECT FROM queen_proxy.cells o WHERE o.class = p.cell_class))
  AND (l.capacity_slots IS NULL OR used.clusters < l.capacity_slots)
ORDER BY coalesce(l.capacity_slots, ?) - used.clusters DESC, l.created_at
LIMIT 1;
