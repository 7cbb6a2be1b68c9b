-- Reads queen_outbox_waiting. The queue would refuse every longer delay too, so those rows need no request.
-- Under another sender, the rows are out of the way of each statement that looks for work.
UPDATE queen_outbox
SET sender = sender || '/#postponed', created_at = due_at, error = NULL, retry_at = NULL
WHERE sender = :sender AND queue = :queue AND NOT set_aside
  AND coalesce(partition, '') IN ('', 'Default')
  AND due_at >= (SELECT due_at FROM queen_outbox WHERE id = :id)
