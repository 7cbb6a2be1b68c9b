-- One word CELL/SLUG/BROKER-TENANT/ORIGIN for each cluster, between << and >>. The loader makes a cluster and its API key
-- `loader` in one transaction, which a tenant can't do. Reads each cluster once, and its first key by api_keys_cluster.
SELECT format('<<%s>>', string_agg(concat_ws('/', l.slug, c.slug, c.broker_tenant_uuid,
         CASE WHEN c.slug ~ '^neighbour-[0-9a-f]{8}$'
                OR EXISTS (SELECT FROM queen_proxy.api_keys k
                           WHERE k.cluster_id = c.id AND k.created_at = c.created_at AND k.name = 'loader') THEN 'measurement'
              WHEN EXISTS (SELECT FROM queen_proxy.users u
                           WHERE u.tenant_id = c.tenant_id AND u.email = 'operator@localhost') THEN 'operator'
              ELSE 'other' END), ' ' ORDER BY c.slug))
FROM queen_proxy.clusters c
JOIN queen_proxy.cells l ON l.id = c.cell_id;
