-- The rows that every cluster of a tenant shows in its audit log, without the many rows of sessions.
CREATE INDEX operations_whole_tenant ON operations (tenant_id, at)
WHERE cluster_id IS NULL AND action NOT IN ('signed_in', 'session_ended', 'operator_set');
