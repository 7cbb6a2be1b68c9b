-- The switches that are on, of a few rows.
SELECT name FROM queen.maintenance WHERE enabled
