SELECT current_setting('server_version') AS version, d.datname AS name,
  pg_database_size(d.datname) AS "sizeBytes", d.numbackends AS sessions,
  current_setting('max_connections')::integer AS "sessionsMax", d.xact_commit AS commits,
  d.xact_rollback AS rollbacks, d.blks_read AS "blocksRead", d.blks_hit AS "blocksHit",
  d.tup_returned AS "rowsReturned", d.tup_fetched AS "rowsFetched", d.tup_inserted AS "rowsInserted",
  d.tup_updated AS "rowsUpdated", d.tup_deleted AS "rowsDeleted", d.conflicts, d.temp_bytes AS "tempBytes",
  d.deadlocks
FROM pg_stat_database d
WHERE d.datname = current_database()
