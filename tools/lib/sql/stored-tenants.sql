-- The broker tenants that have a queue, between << and >>. Reads the table of queues once. query_to_xml defers the
-- look-up of that table, which a new database lacks.
-- Measurements share the default tenant with the operator, so their queues are left out there. The loader puts its queues
-- into a namespace. The names are those of chaos.sh's clients, and the loader's defaults, which had no namespace up to 0.4.
SELECT format('<<%s>>', (
  SELECT string_agg(found[1], ' ')
  FROM regexp_matches(CASE WHEN to_regclass('queen.queues') IS NOT NULL THEN query_to_xml($query$
         SELECT DISTINCT tenant FROM queen.queues
         WHERE tenant <> '00000000-0000-0000-0000-000000000001'
            OR namespace <> 'queencell-loader'
               AND name !~ '^(witness-[0-9]+(-unread)?|benchq|orderq|app-orders(-invoices)?|cm-(avail|prices|ota-sync|ota-prices))$'
         $query$, false, false, '')::text END, '<tenant>([^<]+)', 'g') found));
