-- The casts fail the application's transaction for a payload that is no JSON in UTF-8.
INSERT INTO queen_outbox (sender, queue, partition, transaction_id, payload, headers, due_at)
VALUES (?, ?, ?, ?, convert_from(?, 'UTF8')::json, convert_from(?, 'UTF8')::json,
        clock_timestamp() + make_interval(secs => nullif(?, 0)))
