-- JDBC's own call sets the level of the session, which behind a pooler is somebody else's.
SET TRANSACTION ISOLATION LEVEL READ COMMITTED
