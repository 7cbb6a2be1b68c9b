-- The server's major version and the database's size in bytes, between << and >>.
SELECT format('<<%s %s>>', current_setting('server_version_num')::int / 10000, pg_database_size(current_database()));
