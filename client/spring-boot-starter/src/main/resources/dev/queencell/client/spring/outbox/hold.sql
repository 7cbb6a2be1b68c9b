-- A row waits as long again as it has waited, which is a backoff without a counter.
UPDATE queen_outbox
SET error = :error,
    retry_at = clock_timestamp() + least(greatest(clock_timestamp() - created_at, '1s'), '5s')
WHERE id = :id
