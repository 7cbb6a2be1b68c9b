-- name: claim
-- outbox_mail. Whoever takes a row has it until its next attempt; the pause doubles up to an hour.
UPDATE queen_proxy.outbox
SET attempts = attempts + 1,
    mail_at = now() + least(interval '1 minute' * 2 ^ least(attempts, 6), interval '1 hour')
WHERE id = (
  SELECT id FROM queen_proxy.outbox WHERE mail_at <= now() ORDER BY mail_at LIMIT 1 FOR UPDATE SKIP LOCKED
)
RETURNING id, kind, payload, recipient, attempts;

-- name: copy_to
-- Copies a notice once for each recipient. The copy's payload says whether its recipient is an operator.
INSERT INTO queen_proxy.outbox (kind, payload, recipient)
SELECT kind, payload || jsonb_build_object('to_operator', ?::boolean), unnest(?::text[])
FROM queen_proxy.outbox
WHERE id = ?;

-- name: subject
-- Primary keys, or clusters_tenant. Takes a notice's tenant, its cluster or NULL, and its recipient. Of a tenant's
-- clusters, one comes first in which the recipient is an admin, then one with another role.
SELECT (SELECT name FROM queen_proxy.tenants WHERE id = c.tenant_id) AS tenant_name, c.slug AS cluster_slug,
       (SELECT slug FROM queen_proxy.tenants WHERE id = c.tenant_id) AS tenant_slug
FROM unnest(
  CASE WHEN ?2::uuid IS NULL THEN ARRAY(SELECT id FROM queen_proxy.clusters WHERE tenant_id = ?1::uuid) ELSE ARRAY[?2::uuid] END
) AS wanted (id)
CROSS JOIN LATERAL (SELECT * FROM queen_proxy.clusters WHERE id = wanted.id OFFSET 0) AS c
ORDER BY (SELECT bool_and(role <> 'admin') FROM queen_proxy.cluster_roles
          WHERE cluster_id = c.id AND user_id = ANY (ARRAY(SELECT id FROM queen_proxy.users WHERE email = ?3))), c.slug
LIMIT 1;

-- name: addressed
UPDATE queen_proxy.outbox SET mail_at = NULL WHERE id = ?;

-- name: remove
DELETE FROM queen_proxy.outbox WHERE id = ?;

-- name: give_up
-- outbox_mail. After so many hours a mail is dropped, and a notice stays only for the operator.
WITH dropped AS (
  DELETE FROM queen_proxy.outbox
  WHERE mail_at IS NOT NULL AND recipient IS NOT NULL AND created_at < now() - make_interval(hours => ?1)
  RETURNING kind, payload
), of_links AS (
  UPDATE queen_proxy.links SET mail_status = 'dropped'
  WHERE id = ANY (ARRAY(SELECT (payload ->> 'id')::uuid FROM dropped WHERE kind = 'link'))
), counted AS (
  UPDATE queen_proxy.mail_health SET dropped = dropped + (SELECT count(*) FROM dropped) WHERE EXISTS (SELECT FROM dropped)
), stale AS (
  UPDATE queen_proxy.outbox SET mail_at = NULL
  WHERE mail_at IS NOT NULL AND recipient IS NULL AND created_at < now() - make_interval(hours => ?1)
)
SELECT count(*) FROM dropped;

-- name: keep_token
-- Keeps a link's token valid before a retry makes a new token.
INSERT INTO queen_proxy.link_tokens (token_hash, link_id)
SELECT token_hash, id FROM queen_proxy.links WHERE id = ? AND token_hash IS NOT NULL
ON CONFLICT DO NOTHING;

-- name: set_link_status
UPDATE queen_proxy.links SET mail_status = ? WHERE id = ?;

-- name: count_sent
UPDATE queen_proxy.mail_health SET sent = sent + 1, consecutive_failures = 0;

-- name: count_failure
UPDATE queen_proxy.mail_health
SET failed_attempts = failed_attempts + 1, consecutive_failures = consecutive_failures + 1,
    dropped = dropped + (?::boolean)::int, last_error = ?, last_failed_at = now();

-- name: count_recipient_failure
-- A bad email address neither starts nor prolongs a series of failures, and does not replace the error of a series.
UPDATE queen_proxy.mail_health
SET failed_attempts = failed_attempts + 1, dropped = dropped + (?::boolean)::int,
    last_error = CASE WHEN consecutive_failures = 0 THEN ? ELSE last_error END,
    last_failed_at = CASE WHEN consecutive_failures = 0 THEN now() ELSE last_failed_at END;

-- name: health
-- A series of failures ends with the next sent mail, or after a day without an attempt.
SELECT sent, failed_attempts, dropped,
       CASE WHEN last_failed_at > now() - interval '1 day' THEN consecutive_failures ELSE 0 END AS consecutive_failures,
       last_error, to_char(last_failed_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS last_failed_at
FROM queen_proxy.mail_health;
