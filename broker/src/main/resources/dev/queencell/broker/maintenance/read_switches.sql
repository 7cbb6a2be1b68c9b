-- Two rows.
SELECT name FROM queen.maintenance WHERE enabled
