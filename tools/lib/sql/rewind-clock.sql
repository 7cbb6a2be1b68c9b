-- Makes the next broker continue at the backup's time, which is in the setting queencell.backup_at, so that nothing has aged
-- since. A move then keeps those ages. BrokerTime.java starts at the last period of the timeline if the wall clock is behind
-- it, and the offset of the new period puts the wall clock a day behind. Fails for a backup that has no timeline.
UPDATE queen.clock
SET boot_id = '',
    periods = periods || ARRAY[
      greatest(periods[cardinality(periods) - 2], backup_micros + periods[cardinality(periods) - 1]),
      backup_micros + periods[cardinality(periods) - 1] - (extract(epoch FROM now() + interval '1 day') * 1000000)::bigint,
      0]
FROM (SELECT current_setting('queencell.backup_at')::bigint * 1000000 AS backup_micros) AS given;
