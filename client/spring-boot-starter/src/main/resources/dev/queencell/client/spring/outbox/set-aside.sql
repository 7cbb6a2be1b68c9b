UPDATE queen_outbox SET set_aside = true, error = :error, retry_at = NULL WHERE id = :id
