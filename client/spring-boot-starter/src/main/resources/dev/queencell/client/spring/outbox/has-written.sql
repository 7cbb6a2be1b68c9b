-- A transaction gets its id at its first write or row lock.
SELECT pg_current_xact_id_if_assigned() IS NOT NULL
