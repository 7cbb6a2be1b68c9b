-- The feature sqs for every plan, and limits on the groups of FIFO queues and on open messages. The
-- stock plans get values above what their rates fill in ordinary use; every other plan stays unlimited.

ALTER TABLE plans
  ADD COLUMN max_message_groups bigint,
  ADD COLUMN max_open_messages  bigint,
  ALTER COLUMN features SET DEFAULT '{"sqs": true}';

UPDATE plans SET features = features || '{"sqs": true}';

UPDATE plans AS p
SET max_message_groups = s.groups, max_open_messages = s.messages
FROM (VALUES ('free', 2000, 2000),
             ('dev', 5000, 5000),
             ('pro', 20000, 20000),
             ('dedicated-s', 100000, 120000)) AS s (code, groups, messages)
WHERE p.code = s.code;
