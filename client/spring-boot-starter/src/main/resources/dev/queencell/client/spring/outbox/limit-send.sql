-- The server has to give up by itself, since a session that waits for a lock outlives its connection.
-- The table is mostly empty when it is analyzed, so without these settings the planner would scan and sort a backlog.
SELECT set_config('statement_timeout', ?, true), set_config('enable_sort', 'off', true), set_config('jit', 'off', true)
