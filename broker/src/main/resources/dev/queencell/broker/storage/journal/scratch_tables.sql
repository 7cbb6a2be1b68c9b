-- Empty copies of the broker's tables. A read-only session can write temporary tables and no others.
SET synchronous_commit = off;
DO $$ BEGIN EXECUTE (
  SELECT string_agg(format('CREATE TEMP TABLE %1$I (LIKE queen.%1$I INCLUDING DEFAULTS INCLUDING GENERATED INCLUDING INDEXES)', relname), '; ')
  FROM pg_class
  WHERE relnamespace = 'queen'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition
); END $$;
CREATE FUNCTION pg_temp.next_generation(bigint, tid) RETURNS bigint LANGUAGE sql RETURN queen.next_generation($1, $2);
SET default_transaction_read_only = on
