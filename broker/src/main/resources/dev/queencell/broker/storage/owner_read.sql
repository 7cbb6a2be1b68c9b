-- The table has one row.
SELECT epoch, url FROM queen.owner
