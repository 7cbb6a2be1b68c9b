-- Only a cursor makes retention wait for a group that pops partitions by name. The mark upgradedAtMicros keeps the
-- messages that are stored already for 30 days more; see UpgradeGrace in the broker. The queue's next load gives the mark
-- its time, and recounts the sums in paged_queues, whose state gets a new format. That load comes at once, in the background.
WITH marked AS (
  UPDATE queues SET options = options || '{"upgradedAtMicros": -1}'
  WHERE id IN (SELECT queue_id FROM groups WHERE NOT registered)
  RETURNING tenant
)
UPDATE absent_tenants SET wake_at_micros = 0 WHERE tenant IN (SELECT tenant FROM marked);
