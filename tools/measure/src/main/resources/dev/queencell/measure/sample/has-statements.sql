-- One row if the view of pg_stat_statements exists. Reading a missing view would log an error.
select 1 as found
where to_regclass('pg_stat_statements') is not null
