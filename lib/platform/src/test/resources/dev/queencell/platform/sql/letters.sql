-- name: first
-- It has a comment.
SELECT 'a';

-- name: first_again
SELECT 'aa';

-- name: last
SELECT 'z';
