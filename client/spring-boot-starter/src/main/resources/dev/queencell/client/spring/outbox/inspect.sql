-- may_use is null if the table is missing, and has_valid_index if the index is. The schema is read because a migration
-- may run with another search path.
SELECT quote_ident(current_user) AS login,
       coalesce((SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('queen_outbox')),
                quote_ident(current_schema()), 'public') AS schema,
       bool_and(has_table_privilege(to_regclass('queen_outbox'), privilege)) AS may_use,
       (SELECT indisvalid FROM pg_index JOIN pg_class ON pg_class.oid = indexrelid
        WHERE indrelid = to_regclass('queen_outbox') AND relname = 'queen_outbox_partitions') AS has_valid_index
FROM unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) AS privilege
