-- The migration that was applied last. Reads the primary key's index, and locks no row.
SELECT version, description
FROM queen.flyway_schema_history
WHERE success AND type = 'SQL'
ORDER BY installed_rank DESC
LIMIT 1
