-- What the plans let the clusters of one cell store together; a cluster without a quota promises nothing. Reads every
-- cluster once. The parameter is the address of the cell's broker, and matters only where there are several cells.
SELECT least(coalesce(sum(CASE jsonb_typeof(c.limit_overrides -> 'max_retained_bytes')
                            WHEN 'number' THEN (c.limit_overrides ->> 'max_retained_bytes')::numeric
                            WHEN 'null' THEN 0
                            ELSE p.max_retained_bytes END), 0), 9223372036854775807)::bigint
FROM queen_proxy.clusters c
JOIN queen_proxy.plans p ON p.id = c.plan_id
JOIN queen_proxy.cells l ON l.id = c.cell_id
WHERE l.base_url = ? OR (SELECT count(*) FROM queen_proxy.cells) = 1
