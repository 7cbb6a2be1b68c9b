SELECT relname AS name, pg_total_relation_size(relid) AS "totalBytes", n_live_tup AS "rowsLive",
  n_dead_tup AS "rowsDead", seq_scan AS scans, idx_scan AS "indexScans", n_tup_ins AS "rowsInserted",
  n_tup_upd AS "rowsUpdated", n_tup_hot_upd AS "rowsUpdatedHot", n_tup_del AS "rowsDeleted",
  last_vacuum::text AS "lastVacuum", last_autovacuum::text AS "lastAutovacuum",
  last_analyze::text AS "lastAnalyze", last_autoanalyze::text AS "lastAutoanalyze"
FROM pg_stat_user_tables
WHERE schemaname = 'queen'
ORDER BY 2 DESC, 1
