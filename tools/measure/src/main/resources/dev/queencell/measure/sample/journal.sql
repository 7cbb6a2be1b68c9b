-- The backend that writes the broker's commits; the fence allows one. Parameter 1: the broker's database.
-- Reads the process array in shared memory: no index, no lock but the catalogues' own.
select pid from pg_stat_activity where datname = ? and application_name = 'queencell-journal'
