-- Counts the journal's session while it is active or has just been. The fence allows one such session. Locks nothing.
SELECT count(*)
FROM pg_stat_activity
WHERE datname = current_database() AND application_name = 'queencell-journal'
  AND (state NOT LIKE 'idle%' OR state_change > clock_timestamp() - interval '3 seconds')
