-- name: cluster_by_id
SELECT c.id, c.slug, c.tenant_id, c.broker_tenant_uuid, p.code AS plan_code, c.status, coalesce(c.limit_overrides, '{}') AS overrides,
       t.status AS tenant_status,
       coalesce((SELECT jsonb_build_object('slug', slug, 'base_url', rehearsal_broker_url, 'out_of_reach', true)
                 FROM queen_proxy.cells_out_of_reach WHERE id = l.id),
                jsonb_build_object('slug', l.slug, 'base_url', l.base_url, 'standby_urls', l.standby_urls,
                                   'secret', l.cell_secret)) AS cell,
       to_jsonb(p) AS plan, p.features,
       coalesce(s.over_quota, false) AS storage_over, coalesce(m.msgs, 0) AS month_msgs
FROM queen_proxy.clusters c
JOIN queen_proxy.tenants t ON t.id = c.tenant_id
JOIN queen_proxy.plans p ON p.id = c.plan_id
JOIN queen_proxy.cells l ON l.id = c.cell_id
LEFT JOIN queen_proxy.storage_states s ON s.cluster_id = c.id
LEFT JOIN queen_proxy.usage_months m
  ON m.cluster_id = c.id AND m.month = date_trunc('month', now() AT TIME ZONE 'UTC')::date
WHERE c.id = ?;

-- name: cluster_page
-- Walks clusters_slug_key upwards from a slug.
SELECT c.id, c.slug, c.tenant_id, c.broker_tenant_uuid, p.code AS plan_code, c.status, coalesce(c.limit_overrides, '{}') AS overrides,
       t.status AS tenant_status,
       coalesce((SELECT jsonb_build_object('slug', slug, 'base_url', rehearsal_broker_url, 'out_of_reach', true)
                 FROM queen_proxy.cells_out_of_reach WHERE id = l.id),
                jsonb_build_object('slug', l.slug, 'base_url', l.base_url, 'standby_urls', l.standby_urls,
                                   'secret', l.cell_secret)) AS cell,
       to_jsonb(p) AS plan, p.features,
       coalesce(s.over_quota, false) AS storage_over,
       coalesce(s.retained_bytes, 0) AS storage_bytes, coalesce(m.msgs, 0) AS month_msgs
FROM queen_proxy.clusters c
JOIN queen_proxy.tenants t ON t.id = c.tenant_id
JOIN queen_proxy.plans p ON p.id = c.plan_id
JOIN queen_proxy.cells l ON l.id = c.cell_id
LEFT JOIN queen_proxy.storage_states s ON s.cluster_id = c.id
LEFT JOIN queen_proxy.usage_months m
  ON m.cluster_id = c.id AND m.month = date_trunc('month', now() AT TIME ZONE 'UTC')::date
WHERE c.slug > ?
ORDER BY c.slug
LIMIT ?;

-- name: feed_position
SELECT f.epoch,
       coalesce((SELECT max(seq) FROM queen_proxy.changes), 0) AS last_seq,
       coalesce((SELECT min(seq) FROM queen_proxy.changes), 1) AS first_seq,
       (SELECT nullif(count(*), 0)::integer FROM queen_proxy.live_proxies) AS proxies
FROM queen_proxy.feed f;

-- name: due_work
-- The end of the changes' primary key, and the beginnings of api_keys_expiring, purges_due, moves_due and
-- outbox_mail; and the few rows of proxies and cells.
SELECT concat(f.epoch, ':', (SELECT max(seq) FROM queen_proxy.changes),
              ':', (SELECT count(*) FROM queen_proxy.live_proxies)) AS feed_position,
       coalesce((SELECT min(expires_at) FROM queen_proxy.api_keys
                 WHERE expires_at IS NOT NULL AND revoked_at IS NULL) <= now(), false) AS keys,
       EXISTS (SELECT FROM queen_proxy.purges WHERE finished_at IS NULL AND next_attempt_at <= now()) AS purges,
       EXISTS (SELECT FROM queen_proxy.moves WHERE state NOT IN ('done', 'undone')) AS moves,
       EXISTS (SELECT FROM queen_proxy.outbox WHERE mail_at <= now()) AS mails,
       (SELECT count(*) FROM queen_proxy.cells) > 1 AS several_cells
FROM queen_proxy.feed f;

-- name: new_feed_epoch
-- A promoted standby may lack the last changes and give their numbers out again: followers must start anew.
UPDATE queen_proxy.feed SET epoch = gen_random_uuid();

-- name: begin_month
UPDATE queen_proxy.feed
SET month = date_trunc('month', now() AT TIME ZONE 'UTC')::date
WHERE month < date_trunc('month', now() AT TIME ZONE 'UTC')::date;

-- name: changes_after
-- Walks the primary key upwards.
SELECT seq, kind, cluster_id, cluster_slug, key_hash, jti
FROM queen_proxy.changes
WHERE seq > ?
ORDER BY seq
LIMIT ?;

-- name: prune_changes
-- A range at the beginning of the primary key, up to the first row that is young enough. Keeps the newest row for ever:
-- its number is the feed's position.
DELETE FROM queen_proxy.changes
WHERE seq >= (SELECT min(seq) FROM queen_proxy.changes)
  AND seq < coalesce(
    (SELECT seq FROM queen_proxy.changes WHERE at >= now() - make_interval(secs => ?) ORDER BY seq LIMIT 1),
    (SELECT max(seq) FROM queen_proxy.changes));

-- name: note_proxy
-- Locks the proxy's own row, by the primary key.
INSERT INTO queen_proxy.proxies (id, polled_at, enforce, targets) VALUES (?, now(), ?, ?)
ON CONFLICT (id) DO UPDATE SET polled_at = excluded.polled_at;

-- name: forget_proxy
DELETE FROM queen_proxy.proxies WHERE id = ?;

-- name: prune_proxies
-- Reads the whole table: a row for each proxy that runs, or has died since the last round.
DELETE FROM queen_proxy.proxies WHERE polled_at < now() - interval '10 minutes';

-- name: alive
SELECT 1;

-- name: settings
SELECT enforce FROM queen_proxy.edge_settings;

-- name: lock_settings
SELECT enforce FROM queen_proxy.edge_settings FOR UPDATE;

-- name: set_enforce
UPDATE queen_proxy.edge_settings SET enforce = ?;
