-- The targets of all tenants that are not stopped. Reads the table of queues once, and locks nothing.
SELECT count(*) FROM queen.queues WHERE options #> '{target,settings}' IS NOT NULL AND options #>> '{target,health,stoppedBecause}' IS NULL
