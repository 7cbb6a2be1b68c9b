-- name: state
-- Primary key.
SELECT move, state FROM queen.tenant_moves WHERE tenant = ?;

-- name: set_state
-- Primary keys. A move that is no longer expected leaves its placeholders to retention.
WITH given_up AS (
  INSERT INTO queen.queue_reclaims (queue_id)
  SELECT -move FROM queen.tenant_moves WHERE tenant = ?1 AND state = 'expected' AND (move <> ?2 OR state <> ?3)
  ON CONFLICT DO NOTHING
)
INSERT INTO queen.tenant_moves (tenant, move, state) VALUES (?1, ?2, ?3)
ON CONFLICT (tenant) DO UPDATE SET move = excluded.move, state = excluded.state,
  shift_micros = CASE WHEN excluded.state <> 'expected' OR excluded.move = tenant_moves.move THEN tenant_moves.shift_micros END;

-- name: shift
-- The first copy of a move fixes the offset that is added to the tenant's times. Primary key.
UPDATE queen.tenant_moves SET shift_micros = coalesce(shift_micros, ?) WHERE tenant = ? RETURNING shift_micros;

-- name: arrive
UPDATE queen.tenant_moves SET state = 'arrived', history_move = CASE WHEN ? THEN move END
WHERE tenant = ? AND move = ? AND state = 'expected';

-- name: awaits_history
SELECT EXISTS (SELECT FROM queen.tenant_moves WHERE tenant = ? AND history_move = ?);

-- name: history_arrived
UPDATE queen.tenant_moves SET history_move = NULL WHERE tenant = ? AND history_move = ?;

-- name: name_tenant
-- COPY takes no parameters, so the statements of a move read their tenant from the session.
SELECT set_config('queen.tenant', ?, false), set_config('jit', 'off', false);

-- name: name_span
-- The times between which the statements of a move read segments.
SELECT set_config('queen.from_micros', ?::bigint::text, false), set_config('queen.until_micros', ?::bigint::text, false);

-- name: name_shifts
-- What tables/shift adds to the times of each period, and where the periods start.
SELECT set_config('queen.shifts', ?::bigint[]::text, false), set_config('queen.periods', ?::bigint[]::text, false);

-- name: allow_time
-- The source's transaction is idle while the target stores what it has got, and the other way round.
SELECT set_config('idle_in_transaction_session_timeout', set_config('statement_timeout', ?, false), false);

-- name: queues
-- The unique index on tenant and name.
SELECT id FROM queen.queues WHERE tenant = current_setting('queen.tenant')::uuid ORDER BY name;

-- name: name_page
-- The partitions whose rows the statements of a move read.
SELECT set_config('queen.partitions', ?::bigint[]::text, false) IS NULL;

-- name: use_indexes
-- A page is read by index, whatever the statistics say of tables that the transaction itself is filling.
SET LOCAL enable_seqscan = off;

-- name: away
-- Whether a tenant that is not served here has left for good. Primary key.
SELECT state = 'gone' FROM queen.tenant_moves WHERE tenant = ? AND state <> 'here';

-- name: stop_targets
-- Stops the targets of a tenant that is not in memory, since a broker time; see Target.Health. The unique index on
-- tenant and name.
UPDATE queen.queues
SET options = jsonb_set(options, '{target,health}', options #> '{target,health}' || jsonb_build_object(
  'stoppedBecause', 'restored', 'sinceMicros', ?::bigint - coalesce((options #>> '{timeShift,totalMicros}')::bigint, 0)))
WHERE tenant = ? AND options #> '{target,health}' IS NOT NULL;

-- name: copies
-- A page of the tenants that have data or a move here, from one tenant on. Reads one range of each table's index on tenant.
SELECT tenant, coalesce(m.move, 0) AS move, coalesce(m.state, 'here') AS state, has_data
FROM (
  SELECT tenant, bool_or(has_data) AS has_data
  FROM (
    (SELECT DISTINCT tenant, true AS has_data FROM queen.queues WHERE tenant >= ?1 ORDER BY tenant LIMIT ?2)
    UNION ALL
    (SELECT DISTINCT tenant, true FROM queen.entry_spaces WHERE tenant >= ?1 AND entries > 0 ORDER BY tenant LIMIT ?2)
    UNION ALL
    (SELECT DISTINCT tenant, true FROM queen.ephemeral_queues WHERE tenant >= ?1 ORDER BY tenant LIMIT ?2)
    UNION ALL
    (SELECT tenant, false FROM queen.tenant_moves WHERE tenant >= ?1 ORDER BY tenant LIMIT ?2)
  ) found
  GROUP BY tenant ORDER BY tenant LIMIT ?2
) page
LEFT JOIN LATERAL (SELECT move, state FROM queen.tenant_moves WHERE tenant = page.tenant LIMIT 1) m ON true
ORDER BY tenant;
