-- A queue's options lose the flags that said which of their values applied. ttl is 0 while it is off. retryLimit, retryDelay
-- and retryDelayMax are null while they follow the defaults of the queue's kind; see QueueOptions in the broker.
-- Each queue keeps the values that were in force. Only a queue with the options that a push gives it, paused or not,
-- takes the new defaults; hasFormerRetries keeps the old ones for the others, so that a later target still brings its own.
-- No saved state holds options.
WITH defaults AS (
  SELECT '{"leaseTime": 300, "retryLimit": 3, "deadLetterQueue": true, "dlqAfterMaxRetries": true, "delayedProcessing": 0,
    "windowBuffer": 0, "minPopWaitTime": 0, "retentionEnabled": false, "retentionSeconds": 0, "completedRetentionSeconds": 0,
    "maxWaitTimeSeconds": 0, "encryptionEnabled": false, "dedupWindowSeconds": 3600, "retentionSinkHold": "",
    "retentionSinkHoldMaxSeconds": 604800, "priority": 0, "ttl": 3600, "maxSize": 0, "retryDelay": 1000, "backPressure": false,
    "retryLimitCounts": "", "leaseDurability": "strict", "delivery": "span", "partitionConcurrency": 0, "partitionRate": 0,
    "partitionRateSeconds": 1, "retryDelayMax": 0, "emptyPartitionSeconds": 0, "ttlEnforced": false,
    "retryDelayEnforced": false, "retryLimitAsked": false, "sqs": null, "target": null}'::jsonb AS options
), stored AS (
  SELECT id, whole, whole -> 'sqs' <> 'null' AS is_sqs, whole -> 'target' <> 'null' AS has_target,
    whole @> '{"retryDelay": 5000, "retryDelayMax": 3600000}' AS has_backoff_of_a_target,
    whole @> (defaults.options || jsonb_build_object(
      'leaseTime', 60, 'retentionEnabled', plan_seconds > 0, 'completedRetentionSeconds', plan_seconds)) AS is_of_a_push
  FROM queues, defaults, LATERAL (
    SELECT defaults.options || queues.options AS whole,
      coalesce((queues.options ->> 'defaultRetentionSeconds')::integer, 0) AS plan_seconds) filled
)
UPDATE queues
SET options = (options - 'ttlEnforced' - 'retryDelayEnforced' - 'retryLimitAsked') || jsonb_build_object(
  'ttl', CASE WHEN whole -> 'ttlEnforced' = 'true' THEN whole -> 'ttl' ELSE '0' END,
  'hasFormerRetries', NOT (is_sqs OR has_target OR is_of_a_push),
  -- Each stays unset where a default applied. A target stored its defaults as if they had been sent.
  'retryLimit', CASE
    WHEN has_target AND NOT is_sqs THEN nullif(whole -> 'retryLimit', '12')
    WHEN has_target OR whole -> 'retryLimitAsked' = 'true' OR whole -> 'retryLimit' <> '3' THEN whole -> 'retryLimit' END,
  'retryDelay', CASE
    WHEN has_target AND has_backoff_of_a_target THEN NULL
    WHEN whole -> 'retryDelayEnforced' = 'true' OR (whole -> 'retryDelayMax' <> '0' AND whole -> 'retryDelay' <> '1000')
      THEN whole -> 'retryDelay' END,
  'retryDelayMax', CASE WHEN NOT (has_target AND has_backoff_of_a_target) THEN nullif(whole -> 'retryDelayMax', '0') END)
FROM stored
WHERE stored.id = queues.id;

-- The cause of a Python traceback is what follows its last frame. V20 and V75 explain the other steps.
ALTER TABLE dead_letters DROP COLUMN signature;
ALTER TABLE dead_letters ADD COLUMN signature text NOT NULL GENERATED ALWAYS AS (
  left(replace(regexp_replace(regexp_replace(regexp_replace(left(regexp_replace(
    regexp_replace(left(
      CASE WHEN strpos(left(error, 1000), E'Traceback (most recent call last):\n  File "') = 0 THEN error
      ELSE rtrim(regexp_replace(left(split_part(error, E'\n  File "', -1), 2000), '^[^\n]*\n( [^\n]*\n)*', ''), E'\n') END,
    1000), '\n[ \t]+at .*', ''),
    '[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{24,}'
      || '|(?<![0-9a-z])(?:0x[0-9a-f]+|(?=[0-9]{0,23}[a-f])[0-9a-f]{8,})(?![0-9a-z])',
    '<id>', 'gi'), 450),
    '(?<=(?:http(?:/[0-9.]{1,3})?|status|code|error|respon(?:se|ded)|returned|answered|replied|got)(?: with)?[ :="(]{1,3})'
      || '[1-5][0-9]{2}(?![0-9a-z]|[.,][0-9]| (?:ms|s|seconds|bytes|rows|items)\M)',
    E'\x01\\&', 'gi'),
    '(?<![0-9\x01])[45][0-9]{2}(?=[ :(]{1,2}(?:Bad|Unauthorized|Payment|Forbidden|Not|Method|Request|Conflict|Gone'
      || '|Precondition|Payload|Content|Unsupported|Unprocessable|Too|Internal|Service|Gateway|Client|Server)\M)',
    E'\x01\\&', 'g'),
    '(?<![0-9\x01])[0-9]+', '<n>', 'g'),
    E'\x01', ''), 300)
) STORED;

-- Null for a replay of all errors.
ALTER TABLE replay_jobs ADD COLUMN error_contains text;


-- The slots of the rings for lifetimes of minutes. V3, V10 and V36 explain their settings.
DO $$
BEGIN
  FOR bucket IN 19..24 LOOP
    EXECUTE format('CREATE TABLE segments_%1$s PARTITION OF segments FOR VALUES IN (%1$s) WITH (toast_tuple_target = 8160,'
      ' autovacuum_vacuum_insert_scale_factor = 0, autovacuum_vacuum_insert_threshold = 200000)', bucket);
  END LOOP;
  FOR bucket IN 13..16 LOOP
    EXECUTE format('CREATE TABLE transaction_hashes_%1$s PARTITION OF transaction_hashes FOR VALUES IN (%1$s)'
      ' WITH (toast_tuple_target = 8160)', bucket);
    EXECUTE format('CREATE TABLE transaction_keys_%1$s PARTITION OF transaction_keys FOR VALUES IN (%1$s)', bucket);
  END LOOP;
END
$$;

ALTER TABLE segments
  ALTER partition_id SET STATISTICS 10, ALTER base_offset SET STATISTICS 10, ALTER message_count SET STATISTICS 10,
  ALTER codec SET STATISTICS 10, ALTER bucket SET STATISTICS 10, ALTER created_at_micros SET STATISTICS 10,
  ALTER frames SET STATISTICS 0;

ALTER TABLE transaction_hashes
  ALTER partition_id SET STATISTICS 10, ALTER base_offset SET STATISTICS 10, ALTER bucket SET STATISTICS 10,
  ALTER created_at_micros SET STATISTICS 10, ALTER hashes SET STATISTICS 0;

-- Rows of a queue are in bucket 0, or between its bucket_min and bucket_max; see SlotRange in the broker.
ALTER TABLE queues
  ADD COLUMN bucket_min smallint NOT NULL DEFAULT 1,
  ADD COLUMN hash_bucket_min smallint NOT NULL DEFAULT 1;

-- The names that a tenant has used last.
CREATE INDEX trace_names_recent ON trace_names (tenant, created_at_micros);
