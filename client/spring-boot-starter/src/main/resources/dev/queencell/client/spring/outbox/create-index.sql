CREATE INDEX IF NOT EXISTS queen_outbox_partitions ON queen_outbox (sender, queue, partition)
  WHERE NOT set_aside AND partition IS NOT NULL;
