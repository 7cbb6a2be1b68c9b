-- name: begin
INSERT INTO queen_proxy.second_factors AS f (user_id, secret) VALUES (?, ?)
ON CONFLICT (user_id) DO UPDATE SET secret = excluded.secret WHERE NOT f.confirmed;

-- name: secret
SELECT secret FROM queen_proxy.second_factors WHERE user_id = ? AND confirmed = ? FOR UPDATE;

-- name: confirm
UPDATE queen_proxy.second_factors SET confirmed = true, recovery_hashes = ?::text[] WHERE user_id = ?;

-- name: use_step
UPDATE queen_proxy.second_factors SET last_step = ?2 WHERE user_id = ?1 AND last_step < ?2;

-- name: use_recovery_code
UPDATE queen_proxy.second_factors SET recovery_hashes = array_remove(recovery_hashes, ?2::text)
WHERE user_id = ?1 AND ?2::text = ANY (recovery_hashes);

-- name: delete
DELETE FROM queen_proxy.second_factors WHERE user_id = ?;
