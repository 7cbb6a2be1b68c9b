-- By primary key.
SELECT tenant, inventory FROM queen.absent_tenants WHERE tenant = ANY (?::uuid[])
