-- The purges that began over an hour ago and have not ended, oldest first. Reads purges_due.
SELECT format('cluster %s, for %s h: %s', (SELECT slug FROM queen_proxy.clusters WHERE id = cluster_id),
              floor(extract(epoch FROM now() - started_at) / 3600), coalesce(last_error, 'its broker is still deleting'))
FROM queen_proxy.purges
WHERE finished_at IS NULL AND started_at < now() - interval '1 hour'
ORDER BY started_at
LIMIT 5
