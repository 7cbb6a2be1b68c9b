-- name: shut
-- One row for each tenant that ever moved.
SELECT tenant, state = 'gone' FROM queen.tenant_moves WHERE state <> 'here';

-- name: former_partitions
SELECT tenant, former_id, partition_id FROM queen.former_partitions WHERE expires_at > now();
