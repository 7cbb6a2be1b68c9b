-- The feature targets, and a limit on the calls of a cluster's targets that are in flight. The stock plans get both,
-- and bench the feature. Every other plan lacks the feature until the operator adds it.
ALTER TABLE plans ADD COLUMN max_target_calls bigint;

UPDATE plans AS p
SET max_target_calls = s.calls, features = p.features || '{"targets": true}'
FROM (VALUES ('free', 10), ('dev', 20), ('pro', 100), ('dedicated-s', 200), ('bench', NULL)) AS s (code, calls)
WHERE p.code = s.code;
