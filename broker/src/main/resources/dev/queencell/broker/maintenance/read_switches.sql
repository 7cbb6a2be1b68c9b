-- The switches that are on, of two rows.
SELECT name FROM queen.maintenance WHERE enabled
