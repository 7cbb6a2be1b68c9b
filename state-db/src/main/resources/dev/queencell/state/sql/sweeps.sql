-- name: sessions
-- revoked_tokens_expiry. Like every sweep, takes an age in days and the most rows to delete.
DELETE FROM queen_proxy.revoked_tokens
WHERE jti = ANY (ARRAY(
  SELECT jti FROM queen_proxy.revoked_tokens WHERE expires_at < now() - make_interval(days => ?)
  ORDER BY expires_at LIMIT ?));

-- name: links
-- links_expiry. The daily limits on links count these rows, and no link expires within its first day.
DELETE FROM queen_proxy.links
WHERE id = ANY (ARRAY(
  SELECT id FROM queen_proxy.links WHERE expires_at < now() - make_interval(days => ?)
  ORDER BY expires_at LIMIT ?));

-- name: notices
-- outbox_created
DELETE FROM queen_proxy.outbox
WHERE id = ANY (ARRAY(
  SELECT id FROM queen_proxy.outbox WHERE created_at < now() - make_interval(days => ?)
  ORDER BY created_at LIMIT ?));

-- name: keys
-- api_keys_revoked, then api_keys_cluster. A cluster's newest key stays: a repeated bootstrap mints a key for a
-- cluster that has no row of one.
DELETE FROM queen_proxy.api_keys
WHERE id = ANY (ARRAY(
  SELECT id FROM queen_proxy.api_keys k
  WHERE revoked_at < now() - make_interval(days => ?) AND NOT hash_brought
    AND created_at < (SELECT max(created_at) FROM queen_proxy.api_keys WHERE cluster_id = k.cluster_id)
  ORDER BY revoked_at LIMIT ?));

-- name: moves
-- moves_finished. A finished move's next_attempt_at is the end of its last claim.
DELETE FROM queen_proxy.moves
WHERE id = ANY (ARRAY(
  SELECT id FROM queen_proxy.moves
  WHERE state IN ('done', 'undone') AND next_attempt_at < now() - make_interval(days => ?)
  ORDER BY next_attempt_at LIMIT ?));

-- name: queues
-- queues_deleted. Skips locked rows: an inventory may be noting that the queue exists again.
DELETE FROM queen_proxy.queues
WHERE ctid = ANY (ARRAY(
  SELECT ctid FROM queen_proxy.queues WHERE deleted_at < now() - make_interval(days => ?)
  ORDER BY deleted_at LIMIT ? FOR UPDATE SKIP LOCKED));

-- name: deleted_clusters
-- deleted_clusters_deleted. The export finds a deleted cluster only here, so its row stays as long as any day of its usage.
DELETE FROM queen_proxy.deleted_clusters
WHERE id = ANY (ARRAY(
  SELECT id FROM queen_proxy.deleted_clusters
  WHERE deleted_at < least(now() - make_interval(days => ?), (SELECT min(day) FROM queen_proxy.usage_days))
  ORDER BY deleted_at LIMIT ?));

-- name: audit
-- operations_at. The table's trigger refuses rows of the last 730 days. Changes of plan tell the plan of a past month,
-- and stay as long as its invoice.
DELETE FROM queen_proxy.operations
WHERE id = ANY (ARRAY(
  SELECT id FROM queen_proxy.operations WHERE at < now() - make_interval(days => ?) AND action <> 'plan_assigned'
  ORDER BY at LIMIT ?));

-- name: plan_changes
-- operations_at. Like the next two sweeps, keeps what the oldest day of usage needs, which no jump of the clock expires.
DELETE FROM queen_proxy.operations
WHERE id = ANY (ARRAY(
  SELECT id FROM queen_proxy.operations
  WHERE at < least(now() - make_interval(days => ?), (SELECT min(day) FROM queen_proxy.usage_days))
  ORDER BY at LIMIT ?));

-- name: months
-- usage_months_month. A month counts from its end.
DELETE FROM queen_proxy.usage_months
WHERE ctid = ANY (ARRAY(
  SELECT ctid FROM queen_proxy.usage_months
  WHERE month < least(current_date - ?::int, (SELECT min(day) FROM queen_proxy.usage_days)) - 31
  ORDER BY month LIMIT ?));

-- name: storage_days
-- storage_days_day, then the primary key. A row holds until the cluster's next one, so it stays while it tells the
-- bytes of a younger day.
DELETE FROM queen_proxy.storage_days
WHERE ctid = ANY (ARRAY(
  SELECT ctid FROM queen_proxy.storage_days s
  WHERE day < least(current_date - ?1::int, (SELECT min(day) FROM queen_proxy.usage_days))
    AND (last_bytes = 0
         OR (SELECT min(day) FROM queen_proxy.storage_days WHERE cluster_id = s.cluster_id AND day > s.day)
            < least(current_date - ?1::int, (SELECT min(day) FROM queen_proxy.usage_days)))
  ORDER BY day LIMIT ?2));

-- name: accounts
-- users_role_lost. Holds the accounts' rows against a new role, and yields the accounts. OFFSET keeps the
-- planner from reading all roles.
SELECT id, tenant_id FROM queen_proxy.users u
WHERE role_lost_at < now() - make_interval(days => ?) AND NOT is_operator
  AND NOT EXISTS (SELECT FROM queen_proxy.cluster_roles WHERE user_id = u.id OFFSET 0)
ORDER BY role_lost_at LIMIT ?
FOR UPDATE SKIP LOCKED;

-- name: deleted_users
-- deleted_users_deleted
DELETE FROM queen_proxy.deleted_users
WHERE id = ANY (ARRAY(
  SELECT id FROM queen_proxy.deleted_users WHERE deleted_at < now() - make_interval(days => ?)
  ORDER BY deleted_at LIMIT ?));
