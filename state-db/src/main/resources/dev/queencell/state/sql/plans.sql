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

-- name: insert
-- Waits for a concurrent insert of the same code (plans_code_key), then changes nothing.
INSERT INTO queen_proxy.plans (code, cell_class) VALUES (?, 'shared') ON CONFLICT (code) DO NOTHING;

-- name: count
SELECT count(*) FROM queen_proxy.plans;

-- name: lock
-- plans_code_key. Changes of a plan take turns; new clusters of the plan do not wait.
SELECT * FROM queen_proxy.plans WHERE code = ? FOR NO KEY UPDATE;

-- name: update
-- plans_code_key. The columns are those of Plans.COLUMNS.
UPDATE queen_proxy.plans p
SET (%1$s) = (SELECT %1$s FROM jsonb_populate_record(p, ?::jsonb))
WHERE code = ?;

-- name: lock_for_deletion
-- plans_code_key. Waits for the clusters that are being given this plan.
SELECT id FROM queen_proxy.plans WHERE code = ? FOR UPDATE;

-- name: clusters
SELECT count(*) FROM queen_proxy.clusters WHERE plan_id = ?;

-- name: delete
DELETE FROM queen_proxy.plans WHERE id = ?;
