-- The rows on which StatementCostIT measures. A tenant has one cluster, user, queue, partition and group. Their ids,
-- numbers and names are all the tenant's number, so that a case for tenant 7 needs few arguments. What piles up
-- (messages, history, audit rows) is numbered to both sides of 7, and gets older with the distance from 7.

-- Without checks any text passes for a status, an address or a hash. They play no part in a statement's cost.
DO $$
DECLARE
  found record;
BEGIN
  FOR found IN
    SELECT conrelid::regclass AS on_table, conname FROM pg_constraint
    WHERE contype = 'c' AND coninhcount = 0 AND connamespace IN ('queen'::regnamespace, 'queen_proxy'::regnamespace)
  LOOP
    EXECUTE format('ALTER TABLE %s DROP CONSTRAINT %I', found.on_table, found.conname);
  END LOOP;
  FOR found IN
    SELECT oid::regclass AS name FROM pg_class
    WHERE relkind = 'r' AND relnamespace IN ('queen'::regnamespace, 'queen_proxy'::regnamespace)
  LOOP
    EXECUTE format('ALTER TABLE %s SET (autovacuum_enabled = off)', found.name);
  END LOOP;
END
$$;

SET queencell.announces = 'on';

-- ANALYZE reads all rows and no random sample, so every run gets the same plans.
ALTER TABLE queen.segments ALTER codec SET STATISTICS 100;
ALTER TABLE queen.transaction_hashes ALTER bucket SET STATISTICS 100;

CREATE FUNCTION id(tenant integer, item integer DEFAULT 7) RETURNS uuid LANGUAGE sql IMMUTABLE
RETURN (lpad(to_hex(tenant), 8, '0') || lpad(to_hex(item - 7), 24, '0'))::uuid;

-- What a move has staged.
CREATE TABLE in_partitions (LIKE queen.partitions);
CREATE TABLE in_queues (LIKE queen.queues);
CREATE TABLE in_queue_minutes (LIKE queen.queue_minutes);
CREATE TABLE in_cursors (LIKE queen.cursors);
CREATE TABLE in_open_messages (LIKE queen.open_messages);
CREATE TABLE in_entries (LIKE queen.entries);
CREATE TABLE in_key_marks AS SELECT 30000 AS partition_id;
CREATE TABLE new_queues AS SELECT 7::bigint AS former, 7::bigint AS id;
CREATE TABLE new_partitions AS SELECT *, NULL::uuid AS former_uuid, NULL::uuid AS uuid FROM new_queues;
CREATE TABLE busy_partitions (id bigint);
CREATE TABLE new_groups AS TABLE new_queues;
ANALYZE new_partitions;

-- What a cell has once, or a few times.
INSERT INTO queen.checkpoints VALUES (0, 1000000);
INSERT INTO queen.buckets VALUES ('7', 7, 7, NULL);
INSERT INTO queen.cursor_log VALUES (7, now(), '');
INSERT INTO queen.entry_marks VALUES (7, 7);
INSERT INTO queen.disk_usage VALUES (true, ARRAY[id(7)], '{7}');
INSERT INTO queen.reclaims VALUES (7), (8);
INSERT INTO queen.tenant_reclaims (tenant) VALUES (id(7));
INSERT INTO queen.queue_reclaims VALUES (30001);
INSERT INTO queen.group_reclaims VALUES (30001, 7);
INSERT INTO queen.segments VALUES (7, 1000, 1, 0, 7, 1000, ''), (7, 1001, 1, 0, 6, 1000001, '');
INSERT INTO queen_proxy.library_files VALUES ('7', '');
INSERT INTO queen_proxy.plans (id, code, cell_class, max_retained_bytes, monthly_msgs_quota) VALUES (id(7), '7', 'shared', 7, 7);
UPDATE queen_proxy.plans SET max_idle_days = 7;
INSERT INTO queen_proxy.cells (id, slug, base_url, capacity_slots) VALUES (id(7), '7', '7', 10000);
INSERT INTO queen_proxy.removed_cells VALUES ('removed') ON CONFLICT DO NOTHING;
INSERT INTO queen_proxy.proxies VALUES (id(7), now() + interval '1 day', true, 'off');
-- What the migrations have announced would expire while the test runs.
DELETE FROM queen_proxy.changes;
INSERT INTO queen_proxy.changes (kind, at) VALUES ('all', now() - interval '1 day');

CREATE PROCEDURE add_tenants(first integer, last integer) LANGUAGE plpgsql AS $$
BEGIN
  CREATE TEMPORARY TABLE t ON COMMIT DROP AS SELECT n, id(n), n::text AS name FROM generate_series(first, last) AS n;

  INSERT INTO queen.queues (id, tenant, name, namespace, task, options) SELECT n, id, '7', '7', '7', '{}' FROM t;
  INSERT INTO queen.partitions (id, queue_id, name, created_at_micros, first_offset) SELECT n, n, '7', 7, -1000 FROM t;
  INSERT INTO queen.groups (id, queue_id, name, registered, mode) SELECT n, n, '7', true, 'all' FROM t;
  INSERT INTO queen.cursors
    (partition_id, group_id, revision, committed, lease_high, lease_low, lease_end, lease_until, attempts, attempt_base, retries)
  SELECT n, n, 6, 7, 7, 7, 7, now(), 0, 0, 0 FROM t;
  INSERT INTO queen.key_marks (partition_id, next_offset, newest_at_micros) SELECT n, 7, 7 FROM t;
  INSERT INTO queen.entry_spaces SELECT id, 7, 7, kind, CASE kind WHEN 'stream' THEN name ELSE '7' END
  FROM t, unnest('{kv,timer,stream}'::text[]) AS kind;
  INSERT INTO queen.replay_jobs
  SELECT id, n, NULL, NULL, NULL, NULL, 7, 7, now(), id, now(), CASE n WHEN 7 THEN 'running' ELSE 'done' END, 0, 0, now(), id
  FROM t;
  INSERT INTO queen.ephemeral_queues SELECT id, '7', '{}' FROM t;
  INSERT INTO queen.tenant_moves SELECT id, 7, CASE n WHEN 7 THEN 'expected' ELSE 'here' END FROM t;
  INSERT INTO queen.former_partitions SELECT id, id, id, now() + CASE n WHEN 7 THEN interval '0' ELSE '7 days' END FROM t;
  INSERT INTO queen.deleted_queue_names (tenant, name) SELECT id, '7' FROM t;
  INSERT INTO queen.dead_letter_sums SELECT n, n, 1, 7 FROM t;
  INSERT INTO queen.tenant_limits SELECT id, '{}' FROM t;
  INSERT INTO queen.paged_queues SELECT n, 0, '7', '{7}' FROM t;
  INSERT INTO queen.partitions
    (id, queue_id, name, created_at_micros, paged_epoch, paged_written_micros, paged_oldest_micros, paged_used_micros,
     paged_due_micros, paged_last_due_micros)
  SELECT n + 100000 * i, n, 'paged ' || i, 7, 1, 7, nullif(i, 2), 7, 7, 7 FROM t, generate_series(1, 2) AS i;
  INSERT INTO queen.saved_queues SELECT n, '7' FROM t;
  INSERT INTO queen.absent_tenants SELECT id, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, '7', 7, '[]' FROM t;
  INSERT INTO queen.trace_sums SELECT id, 7 FROM t;

  INSERT INTO queen_proxy.tenants (id, slug, name, status)
  SELECT id, name, name, CASE n WHEN 7 THEN 'deleting' ELSE 'active' END FROM t
  UNION ALL
  SELECT id(30001), '30001', 'without clusters', 'deleting' WHERE first = 1;
  UPDATE queen_proxy.tenants SET deletion_at = now() WHERE id = id(7) AND first = 1;
  INSERT INTO queen_proxy.users (id, tenant_id, email, password_hash, role_lost_at)
  SELECT id, id, name, name, CASE n WHEN 7 THEN now() END FROM t;
  INSERT INTO queen_proxy.second_factors (user_id, secret) SELECT id, name FROM t;
  INSERT INTO queen_proxy.deleted_users SELECT id, name, now() + CASE n WHEN 7 THEN interval '0' ELSE '1 day' END FROM t;
  INSERT INTO queen_proxy.identities SELECT id, 'local', name, true FROM t;
  INSERT INTO queen_proxy.clusters (id, slug, tenant_id, cell_id, plan_id, broker_tenant_uuid)
  SELECT id, name, id, id(7), id(7), id FROM t;
  INSERT INTO queen_proxy.cluster_roles SELECT id, id, 'admin' FROM t;
  INSERT INTO queen_proxy.queues (cluster_id, name, deleted_at)
  SELECT id, '7', NULL FROM t UNION ALL SELECT id, '8', now() FROM t WHERE n = 7;
  INSERT INTO queen_proxy.storage_states (cluster_id, retained_bytes) SELECT id, 7 FROM t;
  INSERT INTO queen_proxy.incident_watches (cluster_id, check_at) SELECT id, CASE n WHEN 7 THEN now() END FROM t;
  INSERT INTO queen_proxy.terms_versions SELECT now(), 'terms' WHERE first = 1;
  INSERT INTO queen_proxy.billed_runs SELECT id, 1, 1 FROM t;
  INSERT INTO queen_proxy.quota_buckets SELECT id, '7', 7, 7, 7, now(), 0, 0 FROM t;
  INSERT INTO queen_proxy.purges (cluster_id, finished_at) SELECT id, CASE WHEN n <> 7 THEN now() END FROM t;
  INSERT INTO queen_proxy.moves
    (id, cluster_id, slug, tenant_id, broker_tenant_uuid, source, target, max_seconds, drop_ephemeral, state)
  SELECT n, id, name, id, id, '7', '7', 7, false, CASE n WHEN 7 THEN '7' ELSE 'done' END FROM t;
  INSERT INTO queen_proxy.deleted_clusters (id, slug, tenant_slug, tenant_id)
  SELECT id(n, 8), 'gone' || n, 'gone' || n, CASE WHEN n % 2 = 1 THEN id END FROM t;
  INSERT INTO queen_proxy.operations (at, tenant_id, actor, action, target)
  SELECT now() - n * interval '1 minute', id(n, 8), 'system', 'tenant_deleted', 'gone' || n FROM t;
  INSERT INTO queen_proxy.links (id, kind, email, mailbox, tenant_id, cluster_id, issued_by, token_hash, expires_at)
  SELECT id, 'invitation', name, name, id, id, id, name, now() + interval '1 day' FROM t;
  INSERT INTO queen_proxy.link_tokens SELECT 'earlier' || n, id FROM t;
  INSERT INTO queen_proxy.links (kind, email, mailbox, client, expires_at)
  SELECT 'sign_up', 'new' || n, 'new' || n, name, now() + CASE n WHEN 7 THEN interval '0' ELSE '1 day' END FROM t;

  CALL add_rows(first, last, 0, 1);
END
$$;

-- Adds the rows at some distances from 7. Only row 7 of tenant 7 is due for the work in the background.
CREATE PROCEDURE add_rows(first integer, last integer, nearest integer, farthest integer) LANGUAGE plpgsql AS $$
BEGIN
  CREATE TEMPORARY TABLE r AS
  SELECT n, id(n) AS tenant, i, id(n, i) AS id, CASE i WHEN 7 THEN n::text ELSE n || '/' || i END AS name,
    age, now() - make_interval(days => age) AS at, (n, i) = (7, 7) AS due
  FROM generate_series(7 - farthest, 7 + farthest) AS i, generate_series(first, last) AS n,
    LATERAL (SELECT abs(i - 7) + CASE WHEN i < 7 THEN 500 ELSE 0 END AS age) AS a
  WHERE abs(i - 7) >= nearest
  ORDER BY n, i;

  INSERT INTO queen.segments SELECT n, i, 1, 0, 0, i, '7' FROM r;
  INSERT INTO queen.dead_letter_sums SELECT n, 1000000 + i, 1, 7 FROM r;
  INSERT INTO queen.transaction_hashes SELECT n, i, 0, i, uuid_send(id) FROM r;
  INSERT INTO queen.transaction_keys SELECT n, i::text::bytea, 0, i, i FROM r;
  INSERT INTO queen.open_messages SELECT n, n, i, i, i, i, i, 7, 7, i, i, i, 1, 0, true, '7', 0, i FROM r;
  INSERT INTO queen.dead_letters
    (id, queue_id, partition_id, group_name, message_offset, message_id, transaction_id, payload, error, retry_count, failed_at)
  SELECT id, n, n, '7', i, id, i::text::bytea, '', '', 0, at FROM r;
  INSERT INTO queen.entries
  SELECT tenant, 0, i, i, i, 7, kind, CASE kind WHEN 'stream' THEN n ELSE 7 END, i, '', '7'
  FROM r, unnest('{kv,timer,stream}'::text[]) AS kind;
  INSERT INTO queen.traces SELECT id, tenant, tenant, id, i::text::bytea, '7', '7', '7', '{7}', i, at FROM r;
  INSERT INTO queen.trace_names SELECT tenant, '7', i, id, n, tenant, id FROM r;
  INSERT INTO queen.queue_minutes SELECT n, i, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0 FROM r;
  INSERT INTO queen.queue_hours SELECT n, 7 + 60 * (i - 7), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0 FROM r;
  INSERT INTO queen.queue_days SELECT n, 7 + 1440 * (i - 7), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0 FROM r;
  INSERT INTO queen.cell_minutes SELECT i, 0, 0, 0, 0, 0 FROM r WHERE n = 7;

  INSERT INTO queen_proxy.api_keys (id, cluster_id, name, key_hash, scopes, created_at, expires_at, revoked_at)
  SELECT id, tenant, i, name, '{read}', at, CASE WHEN due THEN at END, CASE WHEN (n, i) = (7, 8) THEN at END FROM r;
  INSERT INTO queen_proxy.operations (id, at, tenant_id, cluster_id, actor, actor_id, action, target)
  SELECT id, at - (n - 7) * interval '1 second' - CASE WHEN i = 6 AND n = 7 THEN interval '1 year' ELSE '0' END, tenant, tenant,
    'user', tenant, 'queue_deleted', name FROM r;
  INSERT INTO queen_proxy.revoked_tokens SELECT name, CASE WHEN due THEN at ELSE now() + interval '1 day' END FROM r;
  INSERT INTO queen_proxy.outbox (id, kind, payload, created_at, mail_at)
  SELECT id, '7', jsonb_build_object('cluster_id', tenant), at - n * interval '1 second', CASE WHEN due THEN at END FROM r;
  INSERT INTO queen_proxy.changes (kind, at) SELECT 'all', now() + interval '1 day' FROM r;
  INSERT INTO queen_proxy.usage_batches SELECT id, '', at FROM r;
  INSERT INTO queen_proxy.usage_minutes SELECT tenant, at, 'push', 1, 1 FROM r;
  INSERT INTO queen_proxy.usage_hours SELECT tenant, at, 'push', 1, 1 FROM r;
  INSERT INTO queen_proxy.usage_days SELECT tenant, at, 'push', 1, 1 FROM r;
  INSERT INTO queen_proxy.usage_months (cluster_id, month, blocked, last_active_at)
  SELECT tenant, date_trunc('month', now() AT TIME ZONE 'UTC') - make_interval(months => age), (n, i) = (7, 8), at FROM r;
  INSERT INTO queen_proxy.refusal_minutes SELECT tenant, CASE WHEN due THEN at + interval '1 day' ELSE at END, '7', 1 FROM r;
  INSERT INTO queen_proxy.tally_days SELECT tenant, at, '7', 1 FROM r;
  INSERT INTO queen_proxy.storage_days SELECT tenant, at, 7, 7, 7, at FROM r ON CONFLICT DO NOTHING;

  DROP TABLE r;
END
$$;

-- A vacuum leaves the last range of a BRIN index unsummarized, and here that range is most of a table.
CREATE PROCEDURE summarize() LANGUAGE sql AS $$
  SELECT brin_summarize_new_values(c.oid) FROM pg_class c JOIN pg_am a ON a.oid = c.relam
  WHERE a.amname = 'brin' AND c.relkind = 'i'
$$;
