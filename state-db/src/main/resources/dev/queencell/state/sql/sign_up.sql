-- name: settings
SELECT mode, plan, per_day, contact, terms, service_name FROM queen_proxy.sign_up;

-- name: set
-- NULL keeps a value.
UPDATE queen_proxy.sign_up
SET mode = coalesce(?, mode), plan = coalesce(?, plan), per_day = coalesce(?::integer, per_day),
    contact = coalesce(?, contact), terms = coalesce(?, terms), service_name = coalesce(?, service_name),
    code_hash = coalesce(?, code_hash);

-- name: has_code
SELECT code_hash IS NOT NULL FROM queen_proxy.sign_up;

-- name: is_code
SELECT code_hash IS NOT DISTINCT FROM ? FROM queen_proxy.sign_up;

-- name: made_in_day
-- links_client. A used link has the cluster that it made, and stays for a day after its use.
SELECT count(*) FROM queen_proxy.links
WHERE client IS NOT NULL AND kind = 'sign_up' AND cluster_id IS NOT NULL AND expires_at > now();

-- name: made
UPDATE queen_proxy.links SET ended = true, cluster_id = ?, expires_at = now() + interval '1 day' WHERE id = ?;

-- name: waiting
-- links_client. Requests whose link nobody has yet, or whose mail has failed.
SELECT id, email, shown_to IS NOT NULL AS link_shown,
       to_char(created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS requested_at
FROM queen_proxy.links
WHERE client IS NOT NULL AND kind = 'sign_up' AND NOT ended AND expires_at > now()
  AND (token_hash IS NULL OR mail_status <> 'sent')
ORDER BY created_at
LIMIT ?;

-- name: shown
-- links_client. Open requests whose link an operator has taken to send by hand.
SELECT id, email, true AS link_shown,
       to_char(created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS requested_at
FROM queen_proxy.links
WHERE client IS NOT NULL AND kind = 'sign_up' AND NOT ended AND expires_at > now()
  AND token_hash IS NOT NULL AND mail_status IS NULL
ORDER BY created_at
LIMIT ?;

-- name: decline
-- Primary key.
UPDATE queen_proxy.links SET ended = true WHERE id = ? AND kind = 'sign_up' AND NOT ended;

-- name: plan
-- plans_code_key. The plan of new tenants with its main limits; no row while sign-up is closed.
SELECT code, jsonb_strip_nulls(jsonb_build_object(
         'max_queues', max_queues, 'max_req_per_sec', max_req_per_sec, 'max_msgs_per_sec', max_msgs_per_sec,
         'max_retained_bytes', max_retained_bytes, 'monthly_msgs_quota', monthly_msgs_quota)) AS limits
FROM queen_proxy.plans
WHERE code = (SELECT plan FROM queen_proxy.sign_up WHERE mode <> 'off');

-- name: add_terms
INSERT INTO queen_proxy.terms_versions (since, text) VALUES (clock_timestamp(), ?);

-- name: accept_terms
-- Primary keys. The person accepted the terms when asking for the link.
UPDATE queen_proxy.tenants
SET (terms_accepted_at, terms_accepted_by) = (SELECT created_at, email FROM queen_proxy.links WHERE id = ?)
WHERE id = ?;
