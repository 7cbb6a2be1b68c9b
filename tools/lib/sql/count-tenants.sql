-- Between << and >>: the number of tenants. No row if the schema lacks its history, as after a restore of the tables alone.
SELECT format('<<%s>>', (SELECT count(*) FROM queen_proxy.tenants)) FROM queen_proxy.flyway_schema_history LIMIT 1;
