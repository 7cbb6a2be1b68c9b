-- name: insert
WITH returned AS (DELETE FROM queen_proxy.removed_cells WHERE slug = ?1)
INSERT INTO queen_proxy.cells (slug, base_url, standby_urls, capacity_slots, region, class, cell_secret)
VALUES (?1, ?2, coalesce(?3::text[], '{}'), ?4, coalesce(?5, 'local'), coalesce(?6, 'shared'), ?7)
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
-- clusters_cell, moves_due
SELECT id AS cell_id, slug, base_url, standby_urls, capacity_slots AS capacity, region, class,
       cell_secret IS NOT NULL AS has_secret, extract(epoch FROM now() - backed_up_at)::bigint AS backup_age_seconds,
       id IN (SELECT id FROM queen_proxy.cells_out_of_reach) AS out_of_reach,
       CASE WHEN (SELECT count(*) FROM queen_proxy.cells) > 1 THEN responds END AS responds,
       (SELECT count(*) FROM queen_proxy.clusters c WHERE c.cell_id = cells.id) AS clusters,
       (SELECT count(*) FROM queen_proxy.moves
        WHERE state NOT IN ('done', 'undone') AND cells.slug IN (source, target)) AS unfinished_moves
FROM queen_proxy.cells
ORDER BY slug
LIMIT ?;

-- name: all
SELECT id AS cell_id, slug, base_url, standby_urls, capacity_slots AS capacity, region, class, cell_secret
FROM queen_proxy.cells
ORDER BY slug;

-- name: to_probe
-- Takes a slug, or NULL for all.
SELECT id AS cell_id, slug, base_url, standby_urls, capacity_slots AS capacity, region, class, cell_secret
FROM queen_proxy.cells
WHERE slug = coalesce(?, slug) AND (SELECT count(*) FROM queen_proxy.cells) > 1
  AND id NOT IN (SELECT id FROM queen_proxy.cells_out_of_reach);

-- name: set_responding
-- Takes the cells that were probed, and those of them that have responded. Writes only what has changed.
UPDATE queen_proxy.cells SET responds = NOT responds WHERE slug = ANY (?::text[]) AND responds <> (slug = ANY (?::text[]));

-- name: responds
SELECT responds FROM queen_proxy.cells WHERE slug = ?;

-- name: first_cluster
-- clusters_cell
SELECT slug FROM queen_proxy.clusters WHERE cell_id = ? LIMIT 1;

-- name: remove
WITH removed AS (DELETE FROM queen_proxy.cells WHERE id = ? RETURNING slug)
INSERT INTO queen_proxy.removed_cells SELECT slug FROM removed ON CONFLICT DO NOTHING;

-- name: removed
SELECT slug FROM queen_proxy.removed_cells ORDER BY slug LIMIT ?;

-- name: by_reference
-- By slug or id; there are few cells.
SELECT id AS cell_id, slug, base_url, standby_urls, capacity_slots AS capacity, region, class, cell_secret
FROM queen_proxy.cells
WHERE slug = ?1 OR id::text = lower(?1);

-- name: roomiest
-- clusters_cell, usage_days_day. Among the cells of the plan's class, or among all where that class has none. A cell
-- without a capacity is never full, and compares as one of the given capacity. The given stored bytes take the room of
-- one more cluster, and so do the given requests and messages a second since the beginning of yesterday. Neither is
-- read where there is only one cell, and the clusters of a lone cell without a capacity are not counted. The last parameter
-- is a cell to leave out, or NULL for a new cluster. That may go to a cell that does not respond only if no cell does.
WITH loads AS (
  SELECT c.cell_id, sum(measured.places) AS places
  FROM (
    SELECT cluster_id, retained_bytes / ?3::float8 AS places FROM queen_proxy.storage_states WHERE retained_bytes > 0
    UNION ALL
    SELECT cluster_id, (reqs + msgs) / ?4::float8 / (86400 + mod(extract(epoch FROM now()), 86400))::float8
    FROM queen_proxy.usage_days WHERE day >= (now() AT TIME ZONE 'UTC')::date - 1
  ) measured
  JOIN queen_proxy.clusters c ON c.id = measured.cluster_id
  WHERE (SELECT count(*) FROM queen_proxy.cells) > 1
  GROUP BY c.cell_id
)
SELECT l.slug
FROM queen_proxy.cells l
JOIN queen_proxy.plans p ON p.id = ?1
CROSS JOIN LATERAL (
  SELECT count(*) AS clusters FROM queen_proxy.clusters c
  WHERE c.cell_id = l.id AND (l.capacity_slots IS NOT NULL OR (SELECT count(*) FROM queen_proxy.cells) > 1)
) used
LEFT JOIN loads ON loads.cell_id = l.id
WHERE (l.class = p.cell_class OR NOT EXISTS (SELECT FROM queen_proxy.cells o WHERE o.class = p.cell_class))
  AND (l.capacity_slots IS NULL OR used.clusters < l.capacity_slots) AND l.slug IS DISTINCT FROM ?5::text
  AND l.id NOT IN (SELECT id FROM queen_proxy.cells_out_of_reach)
  AND (l.responds OR (?5::text IS NULL AND NOT EXISTS (SELECT FROM queen_proxy.cells WHERE responds)))
ORDER BY coalesce(l.capacity_slots, ?2) - used.clusters - floor(coalesce(loads.places, 0)) DESC, l.created_at
LIMIT 1;
