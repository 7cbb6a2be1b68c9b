-- The broker tenants that have a queue, between << and >>. Reads the table of queues once. query_to_xml defers the
-- look-up of that table, which a new database lacks.
SELECT format('<<%s>>', (
  SELECT string_agg(found[1], ' ')
  FROM regexp_matches(CASE WHEN to_regclass('queen.queues') IS NOT NULL
                           THEN query_to_xml('SELECT DISTINCT tenant FROM queen.queues', false, false, '')::text END,
                      '<tenant>([^<]+)', 'g') found));
