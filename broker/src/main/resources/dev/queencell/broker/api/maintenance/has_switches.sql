-- Whether the migrations have made the table of switches. Reads only the catalog.
SELECT to_regclass('queen.maintenance') IS NOT NULL
