-- name: state
-- Primary key.
SELECT move, state FROM queen.tenant_moves WHERE tenant = ?;

-- name: set_state
INSERT INTO queen.tenant_moves (tenant, move, state) VALUES (?, ?, ?)
ON CONFLICT (tenant) DO UPDATE SET move = excluded.move, state = excluded.state;

-- name: arrive
UPDATE queen.tenant_moves SET state = 'arrived' WHERE tenant = ? AND move = ? AND state = 'expected';

-- name: name_tenant
-- COPY takes no parameters, so the statements of a move read their tenant from the session.
SELECT set_config('queen.tenant', ?, false), set_config('jit', 'off', false);

-- name: allow_time
-- The source's transaction is idle while the target stores what it has got, and the other way round.
SELECT set_config('idle_in_transaction_session_timeout', set_config('statement_timeout', ?, false), false);
