-- Adds the rows of "due" to a table of history, in the order of its primary key. The arguments are that table,
-- the minutes of one of its rows, and the minutes of its period.
INSERT INTO %1$s AS m
SELECT queue_id, minute / %2$s * %2$s,
  sum(push_requests), sum(push_messages), sum(pops), sum(pop_messages), sum(pop_empty), sum(ack_requests),
  sum(ack_success), sum(ack_failed), sum(transactions), sum(conflated), sum(dead_letters),
  sum(partitions_created), sum(partitions_deleted), sum(retention_messages),
  sum(completed_retention_messages), sum(eviction_messages), sum(retention_events), sum(lag_millis),
  max(lag_millis_max), max(partition_count), max(parked), sum(failures), mod(min(minute) / %3$s, 6)
FROM due
GROUP BY 1, 2
ORDER BY 1, 2
ON CONFLICT (queue_id, minute, slot) DO UPDATE SET
  push_requests = m.push_requests + excluded.push_requests,
  push_messages = m.push_messages + excluded.push_messages,
  pops = m.pops + excluded.pops,
  pop_messages = m.pop_messages + excluded.pop_messages,
  pop_empty = m.pop_empty + excluded.pop_empty,
  ack_requests = m.ack_requests + excluded.ack_requests,
  ack_success = m.ack_success + excluded.ack_success,
  ack_failed = m.ack_failed + excluded.ack_failed,
  transactions = m.transactions + excluded.transactions,
  conflated = m.conflated + excluded.conflated,
  dead_letters = m.dead_letters + excluded.dead_letters,
  partitions_created = m.partitions_created + excluded.partitions_created,
  partitions_deleted = m.partitions_deleted + excluded.partitions_deleted,
  retention_messages = m.retention_messages + excluded.retention_messages,
  completed_retention_messages = m.completed_retention_messages + excluded.completed_retention_messages,
  eviction_messages = m.eviction_messages + excluded.eviction_messages,
  retention_events = m.retention_events + excluded.retention_events,
  lag_millis = m.lag_millis + excluded.lag_millis,
  lag_millis_max = greatest(m.lag_millis_max, excluded.lag_millis_max),
  partition_count = greatest(m.partition_count, excluded.partition_count),
  parked = greatest(m.parked, excluded.parked),
  failures = m.failures + excluded.failures
