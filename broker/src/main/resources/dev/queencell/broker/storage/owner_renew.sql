-- Extends this owner's deadline, by PostgreSQL's clock alone; no row when another has taken over. The deadline is kept
-- in the name of this session and in no table, so a renewal writes nothing, and ends with the session.
SELECT set_config('application_name',
  'queencell-owner ' || epoch || ' ' || (extract(epoch FROM clock_timestamp()) * 1000 + ?)::bigint, false)
FROM queen.owner
WHERE epoch = ? AND holder = ?
