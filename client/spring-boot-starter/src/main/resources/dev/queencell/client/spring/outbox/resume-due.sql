-- Reads the postponed rows in queen_outbox_waiting, and skips those that another instance has locked.
UPDATE queen_outbox SET sender = :sender
WHERE id IN (SELECT id FROM queen_outbox
             WHERE sender = :sender || '/#postponed' AND NOT set_aside AND (due_at > now()) IS NOT TRUE
             FOR UPDATE SKIP LOCKED)
