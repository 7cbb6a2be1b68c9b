-- name: note_signals
-- Takes a cell, its broker's list of backlogs, and the threshold in seconds. Reads every cluster of the cell, and writes
-- the rows whose signals have changed. A backlog that consumers work on counts as 0. An unchanged backlog stays as it is
-- stored, so that loading or unloading a tenant causes no check. A suspended or muted cluster waits until that ends.
WITH signals AS (
  SELECT c.id, c.status, c.muted, c.tenant_id, w.backlog AS former_backlog, w.dead_letters AS former_letters, w.last_skip_micros AS former_skip,
         w.check_at, w.checked_at, coalesce(w.incidents <> '[]', false) AS has_incidents,
         CASE WHEN s.unattended OR s."troubledGroups" > 0 OR s."backlogOfAllGroups" = w.backlog
              THEN coalesce(s."backlogOfAllGroups", 0) ELSE 0 END AS backlog,
         coalesce(s."deadLetters", 0) AS letters, coalesce(s."lastSkipMicros", 0) AS skip
  FROM (SELECT * FROM queen_proxy.clusters WHERE cell_id = (SELECT id FROM queen_proxy.cells WHERE slug = ?1)) AS c
  -- A full join is never a nested loop, whatever number of rows the planner assumes.
  FULL JOIN json_to_recordset(?2::json -> 'tenants')
    AS s (tenant uuid, "backlogOfAllGroups" bigint, "deadLetters" bigint, "troubledGroups" bigint, unattended boolean, "lastSkipMicros" bigint)
    ON s.tenant = c.broker_tenant_uuid
  LEFT JOIN queen_proxy.incident_watches w ON w.cluster_id = c.id
  OFFSET 0
)
INSERT INTO queen_proxy.incident_watches (cluster_id, backlog, dead_letters, last_skip_micros, check_at)
SELECT id, backlog, letters, skip,
       CASE WHEN has_incidents OR letters > coalesce(former_letters, 0) OR skip > coalesce(former_skip, 0)
              THEN least(check_at, greatest(now(), checked_at + make_interval(secs => ?3)))
            WHEN (backlog, letters, skip) <> (0, 0, 0) THEN least(check_at, now() + make_interval(secs => ?3)) END
FROM signals
WHERE id IS NOT NULL
  AND (backlog, letters, skip) <> (coalesce(former_backlog, 0), coalesce(former_letters, 0), coalesce(former_skip, 0))
  AND status IN ('active', 'push_blocked') AND NOT muted
  AND (SELECT t.status FROM queen_proxy.tenants t WHERE t.id = tenant_id) IN ('active', 'grace')
-- The rest follows in the next rounds, so that the statement stays short. Clusters without a pending check come first.
ORDER BY check_at IS NOT NULL, id
LIMIT 2000
ON CONFLICT (cluster_id) DO UPDATE
SET backlog = excluded.backlog, dead_letters = excluded.dead_letters, last_skip_micros = excluded.last_skip_micros,
    check_at = excluded.check_at;

-- name: claim
-- incident_watches_due. Takes a cell and the threshold, after which a failed check is retried. A suspended cluster gets
-- a backlog that no broker reports, so that note_signals sees a change as soon as the cluster is served again.
UPDATE queen_proxy.incident_watches w
SET check_at = CASE WHEN due.served THEN now() + make_interval(secs => ?2) END,
    backlog = CASE WHEN due.served THEN backlog ELSE -1 END
FROM (
  SELECT c.id, c.slug, c.tenant_id, c.broker_tenant_uuid,
         c.status IN ('active', 'push_blocked')
           AND (SELECT status FROM queen_proxy.tenants WHERE id = c.tenant_id) IN ('active', 'grace') AS served
  FROM queen_proxy.incident_watches d
  CROSS JOIN LATERAL (SELECT * FROM queen_proxy.clusters WHERE id = d.cluster_id OFFSET 0) AS c
  WHERE d.check_at <= now() AND c.cell_id = (SELECT id FROM queen_proxy.cells WHERE slug = ?1)
  ORDER BY d.check_at LIMIT 1
  FOR UPDATE OF d SKIP LOCKED
) AS due
WHERE w.cluster_id = due.id
RETURNING due.*, (w.backlog, w.dead_letters, w.last_skip_micros)::text AS signals;

-- name: lock
SELECT mail_enabled, muted_queues, incidents, coalesce(remind_at <= now(), false) AS reminder_due
FROM queen_proxy.incident_watches WHERE cluster_id = ? FOR UPDATE;

-- name: of_cluster
SELECT mail_enabled, muted_queues, incidents FROM queen_proxy.incident_watches WHERE cluster_id = ?;

-- name: count_notice
-- Takes a cluster, a severity and a limit. Changes no row after so many notices of at least that severity today.
UPDATE queen_proxy.incident_watches
SET notices = CASE WHEN notice_day = today THEN notices + 1 ELSE 1 END, notice_day = today,
    notice_severities = CASE WHEN notice_day = today THEN notice_severities END || ?2::integer
FROM (SELECT (now() AT TIME ZONE 'UTC')::date AS today) AS clock
WHERE cluster_id = ?1
  AND (notice_day IS DISTINCT FROM today OR (SELECT count(*) FROM unnest(notice_severities) s WHERE s >= ?2::integer) < ?3);

-- name: set_reminder
-- Takes whether a reminder is needed, and whether a planned one keeps its time.
UPDATE queen_proxy.incident_watches
SET remind_at = CASE WHEN ?::boolean THEN coalesce(CASE WHEN ?::boolean THEN remind_at END, now() + interval '24 hours') END
WHERE cluster_id = ?;

-- name: insert_notice
-- Only the mailer needs the row: the operator has the alerts.
INSERT INTO queen_proxy.outbox (kind, payload, consumed_at) VALUES ('incidents', ?::jsonb, now());

-- name: store
-- The next check comes when the broker has asked for it, with the reminder, tomorrow if a notice is held back, or as the
-- claim has set it if another process has noted new signals since.
UPDATE queen_proxy.incident_watches
SET incidents = ?::jsonb, checked_at = now(),
    check_at = least(now() + ?::bigint * interval '1 second', remind_at,
                     CASE WHEN ?::boolean THEN date_trunc('day', now(), 'UTC') + interval '24 hours' END,
                     CASE WHEN (backlog, dead_letters, last_skip_micros)::text <> ? THEN check_at END)
WHERE cluster_id = ?;

-- name: add
INSERT INTO queen_proxy.incident_watches (cluster_id) VALUES (?) ON CONFLICT DO NOTHING;

-- name: set_mail
-- Open incidents are checked again, since they may have to be mailed now. The pause bounds what repeated changes cost.
UPDATE queen_proxy.incident_watches
SET mail_enabled = ?, muted_queues = ?::jsonb,
    check_at = least(check_at, CASE WHEN incidents <> '[]' THEN greatest(now(), checked_at + interval '10 seconds') END)
WHERE cluster_id = ?;
