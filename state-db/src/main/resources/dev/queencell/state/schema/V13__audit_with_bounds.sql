-- An audit row may be deleted after 730 days, and never changed.
DROP TRIGGER operations_append_only ON operations;
CREATE TRIGGER operations_append_only BEFORE UPDATE ON operations
FOR EACH ROW WHEN (NOT is_subscribed('operations')) EXECUTE FUNCTION refuse_change_of_audit();
CREATE TRIGGER operations_kept BEFORE DELETE ON operations
FOR EACH ROW WHEN (OLD.at >= now() - make_interval(days => 730) AND NOT is_subscribed('operations'))
EXECUTE FUNCTION refuse_change_of_audit();
ALTER TABLE operations ENABLE ALWAYS TRIGGER operations_append_only, ENABLE ALWAYS TRIGGER operations_kept;

-- The id of a deleted tenant, by its slug.
CREATE INDEX operations_deleted_tenant ON operations (target) WHERE action = 'tenant_deleted';

-- A cluster's keys, in the order of their list.
DROP INDEX api_keys_cluster;
CREATE INDEX api_keys_cluster ON api_keys (cluster_id, created_at, id);

-- The sweeps walk these from their oldest ends.
CREATE INDEX usage_months_month ON usage_months (month, cluster_id);
CREATE INDEX storage_days_day ON storage_days (day);
