-- Instances that start together create the table one after the other.
SELECT pg_advisory_xact_lock(hashtext('queen_outbox'))
