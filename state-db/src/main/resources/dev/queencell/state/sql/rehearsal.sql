-- name: broker_url
SELECT rehearsal_broker_url FROM queen_proxy.edge_settings;

-- name: set_broker_url
UPDATE queen_proxy.edge_settings SET rehearsal_broker_url = ?;

-- name: is_out_of_reach
SELECT EXISTS (SELECT FROM queen_proxy.cells_out_of_reach WHERE slug = ?);

-- name: out_of_reach_of_tenant
-- clusters_tenant. One cell that has a cluster of the tenant, and is out of reach.
SELECT min(l.slug) FROM queen_proxy.clusters c JOIN queen_proxy.cells_out_of_reach l ON l.id = c.cell_id WHERE c.tenant_id = ?;
