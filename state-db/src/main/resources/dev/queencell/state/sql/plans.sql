-- name: list
-- Every column: the limits are listed in PlanLimit alone.
SELECT *
FROM queen_proxy.plans
ORDER BY code
LIMIT ?;

-- name: by_code
-- plans_code_key
SELECT id
FROM queen_proxy.plans
WHERE code = ?;
