-- The oldest deleted tenant that may still have rows, if an error holds it up or it is late. Reads tenant_reclaims_age.
SELECT format('broker tenant %s, for %s h: %s', tenant, floor(extract(epoch FROM now() - deleted_at) / 3600),
              coalesce(last_error, 'retention is still deleting, or no broker runs'))
FROM (SELECT * FROM queen.tenant_reclaims ORDER BY deleted_at LIMIT 1) oldest
WHERE last_error IS NOT NULL OR deleted_at < now() - interval '12 hours'
