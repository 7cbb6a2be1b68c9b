-- may_use is null if the table is missing.
SELECT quote_ident(current_user) AS login,
       bool_and(has_table_privilege(to_regclass('queen_outbox'), privilege)) AS may_use
FROM unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) AS privilege
