-- name: insert_operation
INSERT INTO queen_proxy.operations (tenant_id, cluster_id, actor, actor_id, action, target, meta)
VALUES (?, ?, ?, ?, ?, ?, ?::jsonb);

-- name: insert_operations_of_clusters
INSERT INTO queen_proxy.operations (tenant_id, cluster_id, actor, actor_id, action, target, meta)
SELECT tenant_id, cluster_id, ?, ?, ?, slug, ?::jsonb
FROM unnest(?::uuid[], ?::uuid[], ?::text[]) AS given (tenant_id, cluster_id, slug);

-- name: lock_feed
-- Held until commit, so that changes become visible in the order of their numbers. Always the last
-- lock of a transaction.
SELECT pg_advisory_xact_lock(7140230915);

-- name: insert_changes
-- Takes a JSON array of [kind, cluster's id, cluster's slug, key's hash, jti]; yields the last number.
WITH added AS (
  INSERT INTO queen_proxy.changes (kind, cluster_id, cluster_slug, key_hash, jti)
  SELECT c ->> 0, (c ->> 1)::uuid, c ->> 2, c ->> 3, c ->> 4
  FROM jsonb_array_elements(?::jsonb) WITH ORDINALITY AS given (c, position)
  ORDER BY position
  RETURNING seq
)
SELECT max(seq) FROM added;

-- name: insert_outbox
INSERT INTO queen_proxy.outbox (kind, payload) VALUES (?, ?::jsonb);

-- name: insert_status_notice
-- The operator has set the status, so only the mailer needs the row.
INSERT INTO queen_proxy.outbox (kind, payload, consumed_at) VALUES ('status_set', ?::jsonb, now());

-- name: operations_of_tenant
-- Walks operations_tenant downwards, for each tenant that has had the slug. The id of a tenant that is gone is found in
-- what was written about it (operations_deleted_tenant).
SELECT to_char(at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS at,
       actor, actor_id, action, target, cluster_id, meta,
       CASE WHEN actor = 'user' THEN coalesce(
         (SELECT email FROM queen_proxy.users WHERE id = actor_id::uuid),
         (SELECT email FROM queen_proxy.deleted_users WHERE id = actor_id::uuid)
       ) END AS actor_email
FROM (
  SELECT id AS named FROM queen_proxy.tenants WHERE slug = ?1
  UNION
  SELECT tenant_id FROM queen_proxy.operations WHERE action = 'tenant_deleted' AND target = ?1
) AS tenant
CROSS JOIN LATERAL (
  SELECT * FROM queen_proxy.operations WHERE tenant_id = tenant.named ORDER BY at DESC, id LIMIT ?2
) AS o
ORDER BY o.at DESC, o.id
LIMIT ?2;

-- name: calls_of_keys
-- A day's range of operations_cluster.
SELECT count(*) FROM queen_proxy.operations
WHERE cluster_id = ? AND at > now() - interval '24 hours' AND actor = 'api_key';

-- name: acts_of_people
-- A day's range of operations_tenant. For a tenant that it knows to be large the planner would read all tenants' day.
SELECT count(*) FROM queen_proxy.operations
WHERE tenant_id = (SELECT ?::uuid) AND at > now() - interval '24 hours' AND actor = 'user' AND action <> 'signed_in';

-- name: trail
-- Walks operations_cluster, operations_tenant or operations_at downwards, each in a branch of its own. The ids stand in
-- subqueries: for a tenant that it knows to be large the planner would walk all tenants' rows. A change at the console
-- has two rows; the one without the person is left out. A cluster's trail includes the rows of its whole tenant
-- (operations_whole_tenant). Of these, it shows changes to a password or second factor only for its present members,
-- because an account stays with the tenant that made it.
WITH listed AS NOT MATERIALIZED (
  SELECT * FROM queen_proxy.operations o
  WHERE at <= CASE WHEN ?3::uuid IS NULL THEN 'infinity' ELSE (SELECT at FROM queen_proxy.operations WHERE id = ?3::uuid) END
    AND (?3::uuid IS NULL OR (at, id) < (SELECT at, id FROM queen_proxy.operations WHERE id = ?3::uuid))
    AND NOT EXISTS (
      SELECT FROM queen_proxy.operations twin
      WHERE twin.tenant_id = o.tenant_id AND twin.at = o.at AND twin.action = 'console_' || o.action
      OFFSET 0)
), page AS (
  (SELECT * FROM listed
   WHERE ?2::uuid IS NOT NULL AND cluster_id = (SELECT ?2::uuid) AND coalesce(tenant_id = ?1::uuid, ?1::uuid IS NULL)
   ORDER BY at DESC, id DESC LIMIT ?4)
  UNION ALL
  (SELECT * FROM listed
   WHERE ?2::uuid IS NOT NULL AND tenant_id = (SELECT tenant_id FROM queen_proxy.clusters WHERE id = ?2::uuid)
     AND coalesce(tenant_id = ?1::uuid, true)
     AND cluster_id IS NULL AND action NOT IN ('signed_in', 'session_ended', 'operator_set')
     AND (action !~ '^(password|second_factor|recovery_code)_'
          OR target = ANY (ARRAY(SELECT user_id::text FROM queen_proxy.cluster_roles WHERE cluster_id = ?2::uuid)))
   ORDER BY at DESC, id DESC LIMIT ?4)
  UNION ALL
  (SELECT * FROM listed WHERE ?2::uuid IS NULL AND ?1::uuid IS NOT NULL AND tenant_id = (SELECT ?1::uuid)
   ORDER BY at DESC, id DESC LIMIT ?4)
  UNION ALL
  (SELECT * FROM listed WHERE ?2::uuid IS NULL AND ?1::uuid IS NULL ORDER BY at DESC, id DESC LIMIT ?4)
)
SELECT o.id::text AS id, to_char(o.at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS at,
       o.actor, o.action, o.target, o.meta,
       CASE WHEN o.actor = 'user' THEN coalesce(
         (SELECT email FROM queen_proxy.users WHERE id = o.actor_id::uuid),
         (SELECT email FROM queen_proxy.deleted_users WHERE id = o.actor_id::uuid)
       ) END AS actor_email,
       CASE WHEN o.actor = 'api_key' THEN (SELECT name FROM queen_proxy.api_keys WHERE id = o.actor_id::uuid) END
         AS actor_key,
       CASE WHEN o.target ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN coalesce(
         (SELECT email FROM queen_proxy.users WHERE id = o.target::uuid),
         (SELECT email FROM queen_proxy.deleted_users WHERE id = o.target::uuid),
         (SELECT name FROM queen_proxy.api_keys WHERE id = o.target::uuid AND cluster_id = o.cluster_id),
         (SELECT email FROM queen_proxy.links WHERE id = o.target::uuid AND kind = 'sign_up')
       ) END AS target_name,
       (SELECT slug FROM queen_proxy.tenants WHERE id = o.tenant_id) AS tenant
FROM page o
ORDER BY o.at DESC, o.id DESC
LIMIT ?4;

-- name: open_messages
-- outbox_open
SELECT id, kind, to_char(created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS created_at,
       payload
FROM queen_proxy.outbox
WHERE consumed_at IS NULL AND recipient IS NULL
ORDER BY outbox.created_at, id
LIMIT ?;

-- name: current_messages
-- outbox_open downwards, and primary keys. The open notices that are still true. Takes the percent of a quota from which
-- a tenant is warned. A quota is announced anew in each month, and its block replaces its warning. A quota's notice has
-- the present figures.
SELECT id, kind, to_char(created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS created_at,
       payload || coalesce(quota.figures, '{}') AS payload
FROM queen_proxy.outbox o
LEFT JOIN LATERAL (
  SELECT jsonb_build_object(q.used_name, q.used, q.name, l.cap) AS figures
  FROM queen_proxy.clusters c
  JOIN queen_proxy.plans p ON p.id = c.plan_id
  CROSS JOIN LATERAL (
    SELECT 'max_retained_bytes', 'retained_bytes', retained_bytes, over_quota FROM queen_proxy.storage_states
    WHERE cluster_id = c.id AND starts_with(kind, 'cluster_storage')
    UNION ALL
    SELECT 'monthly_msgs_quota', 'msgs', msgs, blocked FROM queen_proxy.usage_months
    WHERE cluster_id = c.id AND starts_with(kind, 'cluster_monthly')
      AND month = date_trunc('month', now() AT TIME ZONE 'UTC')::date
  ) AS q (name, used_name, used, blocks)
  CROSS JOIN LATERAL (SELECT coalesce(c.limit_overrides -> q.name, to_jsonb(p) -> q.name)) AS l (cap)
  WHERE c.id = (payload ->> 'cluster_id')::uuid AND q.blocks = (kind ~ 'blocked$')
    AND 100 * q.used::numeric >= ?1 * (l.cap #>> '{}')::numeric
  LIMIT 1
) AS quota ON true
WHERE consumed_at IS NULL AND recipient IS NULL AND CASE
  WHEN starts_with(kind, 'tenant_') THEN (
    SELECT CASE kind WHEN 'tenant_dormant' THEN dormant_since IS NOT NULL
                     WHEN 'tenant_closed' THEN deletion_at IS NOT NULL
                     ELSE deletion_at IS NULL END
    FROM queen_proxy.tenants WHERE id = (payload ->> 'tenant_id')::uuid)
  ELSE created_at >= date_trunc('month', now(), 'UTC') AND quota.figures IS NOT NULL
  END
ORDER BY o.created_at DESC
LIMIT ?2;

-- name: consume_message
UPDATE queen_proxy.outbox SET consumed_at = now() WHERE id = ? AND consumed_at IS NULL;

-- name: sign_ins_of_day
-- A day's range of operations_tenant.
SELECT count(*) FROM queen_proxy.operations
WHERE tenant_id = (SELECT ?::uuid) AND at > now() - interval '24 hours' AND action = 'signed_in';
