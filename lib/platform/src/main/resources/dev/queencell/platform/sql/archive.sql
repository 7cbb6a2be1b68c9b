-- name: can_flush
-- Every role may run this statement.
SELECT current_setting('archive_mode') <> 'off' AND has_function_privilege('pg_switch_wal()', 'EXECUTE')
  AND has_function_privilege('pg_ls_archive_statusdir()', 'EXECUTE')

-- name: marks
-- Lists pg_wal/archive_status, which has at most a file for each file of pg_wal.
SELECT name FROM pg_ls_archive_statusdir()

-- name: is_of_cell
-- Whether `up --archive` has set the archive up. The base backups of other tools leave no mark.
SELECT EXISTS (SELECT FROM pg_settings WHERE name = 'archive_command' AND setting LIKE '%archive-wal.sh%')

-- name: finish_file
-- Does nothing if the present file is empty.
SELECT pg_switch_wal()
