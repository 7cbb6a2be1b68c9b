-- A queue's options lose the flags that said which of their values applied. ttl is 0 while it is off. retryLimit, retryDelay
-- and retryDelayMax are null while they follow the defaults of the queue's kind; see QueueOptions in the broker.
-- Each queue keeps the values that were in force. Only a queue with the options that a push gives it, paused or not,
-- takes the new defaults. No saved state holds options.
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
    whole @> (defaults.options || jsonb_build_object(
      'leaseTime', 60, 'retentionEnabled', plan_seconds > 0, 'completedRetentionSeconds', plan_seconds)) AS is_of_a_push
  FROM queues, defaults, LATERAL (
    SELECT defaults.options || queues.options AS whole,
      coalesce((queues.options ->> 'defaultRetentionSeconds')::integer, 0) AS plan_seconds) filled
)
UPDATE queues
SET options = (options - 'ttlEnforced' - 'retryDelayEnforced' - 'retryLimitAsked') || jsonb_build_object(
  'ttl', CASE WHEN whole -> 'ttlEnforced' = 'true' THEN whole -> 'ttl' ELSE '0' END,
  -- It stays unset where its default is still 3.
  'retryLimit', CASE
    WHEN whole -> 'retryLimitAsked' = 'true' OR whole -> 'retryLimit' <> '3' THEN whole -> 'retryLimit'
    WHEN has_target OR (whole ->> 'delivery' = 'shared' AND NOT is_sqs) THEN '3' END,
  -- It stays unset where the default is what applied: beside a maximum, in an SQS queue, and with a target.
  'retryDelay', CASE
    WHEN whole -> 'retryDelayEnforced' = 'true' OR (whole -> 'retryDelayMax' <> '0' AND whole -> 'retryDelay' <> '1000')
      THEN whole -> 'retryDelay'
    WHEN whole -> 'retryDelayMax' = '0' AND NOT (is_sqs OR has_target OR is_of_a_push) THEN '0' END,
  'retryDelayMax', nullif(whole -> 'retryDelayMax', '0'))
FROM stored
WHERE stored.id = queues.id;
