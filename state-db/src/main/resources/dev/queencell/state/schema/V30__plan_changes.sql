-- A cluster's changes of plan, which the usage export reads without the rest of its audit trail.
CREATE INDEX operations_plan ON operations (cluster_id, at) WHERE action = 'plan_assigned';
