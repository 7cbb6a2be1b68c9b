-- The stock plans of a new cell. A database that has known a cell, a tenant or any call keeps its plans.
-- max_batch_items holds also where rates are lifted or only noted, so it must not repeat msgs_burst.
UPDATE plans AS p
SET max_batch_items = s.items
FROM (VALUES ('free', 1000), ('dev', 2000), ('pro', 5000), ('dedicated-s', 10000)) AS s (code, items)
WHERE p.code = s.code
  AND NOT EXISTS (SELECT FROM cells)
  AND NOT EXISTS (SELECT FROM tenants)
  AND NOT EXISTS (SELECT FROM operations);
