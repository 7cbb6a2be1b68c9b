-- Held as long as the session lives. Taken BEFORE the epoch is read, so that no old session enters after a take-over.
SELECT pg_advisory_lock_shared(?)
