-- name: exists
SELECT to_regclass(? || '.flyway_schema_history') IS NOT NULL

-- name: applied
-- Each migration's file name and checksum; a failed or repaired one matches no file. Reads the whole table, which
-- has one row for each migration, and locks no row.
SELECT CASE WHEN success AND type = 'SQL'
            THEN concat('V', version, '__', replace(description, ' ', '_'), '.sql ', checksum)
            ELSE '' END
FROM %s.flyway_schema_history
WHERE type <> 'SCHEMA'
