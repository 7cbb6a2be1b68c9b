DELETE FROM queen_outbox WHERE id = ANY (:ids)
