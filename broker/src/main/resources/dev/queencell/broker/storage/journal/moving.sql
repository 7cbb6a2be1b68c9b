-- name: shut
-- One row for each tenant that ever moved.
SELECT tenant, state = 'gone' FROM queen.tenant_moves WHERE state <> 'here';
