-- name: replace
-- password_at_ms rises with every password, also when the clock has gone back.
UPDATE queen_proxy.users
SET password_hash = ?,
    password_at_ms = greatest(password_at_ms + 1, (extract(epoch FROM now()) * 1000)::bigint)
WHERE id = ?;
