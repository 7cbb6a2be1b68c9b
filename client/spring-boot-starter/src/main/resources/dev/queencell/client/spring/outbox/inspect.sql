-- may_use is null if the table is missing. The name has its schema, since a migration may run with another search path.
SELECT quote_ident(current_user) AS login,
       coalesce((SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('queen_outbox')),
                quote_ident(current_schema()), 'public') || '.queen_outbox' AS table_name,
       bool_and(has_table_privilege(to_regclass('queen_outbox'), privilege)) AS may_use
FROM unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) AS privilege
