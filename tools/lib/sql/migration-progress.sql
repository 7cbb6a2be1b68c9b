-- A line APPLICATION|MARK|TEXT| for each session that migrates a schema, the most recently active one first. The mark
-- changes while a statement runs, and stays the same while the statement waits for a lock or a standby.
-- Reads the server's memory, and locks nothing.
SELECT format('%s|%s|%s|', application_name,
              CASE WHEN state = 'active' AND blocker IS NULL THEN clock_timestamp() ELSE query_start END,
              coalesce('the migration waits for ' || blocker,
                       format('migrating for %s s', extract(epoch FROM now() - backend_start)::int)))
FROM pg_stat_activity,
     LATERAL (SELECT CASE WHEN wait_event_type = 'Lock' THEN 'a lock of process ' || array_to_string(pg_blocking_pids(pid), ', ')
                          WHEN wait_event = 'SyncRep' THEN 'the synchronous standby' END AS blocker) waiting
WHERE datname = current_database()
  AND application_name LIKE 'queencell-%migration'
  -- Flyway polls for its own lock while another service migrates.
  AND query NOT LIKE 'SELECT pg_try_advisory%'
ORDER BY state = 'active' DESC, query_start DESC;
