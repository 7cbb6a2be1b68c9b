-- The clusters that still have the storage quota which an upgrade gave them, largest first. Reads every cluster once.
SELECT c.slug
FROM queen_proxy.storage_states s
JOIN queen_proxy.clusters c ON c.id = s.cluster_id
WHERE c.limit_overrides -> 'max_retained_bytes' = to_jsonb(s.raised_quota)
ORDER BY s.raised_quota DESC, c.slug
