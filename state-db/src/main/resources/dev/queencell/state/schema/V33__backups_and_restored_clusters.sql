-- When the cell's last complete backup began.
ALTER TABLE cells ADD COLUMN backed_up_at timestamptz;

-- restored names the origin of a cluster that was filled from a backup: {"cluster", "backup", "backup_at"}. Such a
-- cluster has no consumers, so it is muted until it is first unblocked: it raises no incident, alert or storage notice.
ALTER TABLE clusters
  ADD COLUMN restored jsonb,
  ADD COLUMN muted    boolean NOT NULL DEFAULT false;
CREATE INDEX clusters_muted ON clusters (slug) WHERE muted;

-- Whether the purge deletes one cluster of a tenant that stays. The cluster's rows then go at the purge's end.
ALTER TABLE purges ADD COLUMN removes_cluster boolean NOT NULL DEFAULT false;

-- The tenant that has outlived the cluster; NULL where the whole tenant was deleted.
ALTER TABLE deleted_clusters ADD COLUMN tenant_id uuid;
CREATE INDEX deleted_clusters_tenant ON deleted_clusters (tenant_id) WHERE tenant_id IS NOT NULL;
