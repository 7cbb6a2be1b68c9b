-- Raises the schema's version, so that an older broker refuses the database. It would misread these rows:
--   partitions    A paged-out partition can have new messages, or wait in a backoff.
--   paged_queues  The state has further fields, and its sums count the backlog of a group that pops partitions by name.
--   A tenant's summary lists the bytes of partitions' rows apart from those of completed messages.
COMMENT ON TABLE paged_queues IS 'The sums and positions of a queue''s paged-out partitions; see PagingState in the broker.';

-- paged_ready: at the partition's last page-out, some group had a backlog there that was not known to be delayed.
-- A group's lap finds those partitions by id. The index has id + 0, so that no plan walks the primary key instead,
-- through the partitions of all queues. The rows that are already paged out count as not ready: the first lap over
-- a queue whose state has the earlier format reads those too.
ALTER TABLE partitions ADD COLUMN paged_ready boolean NOT NULL DEFAULT false;

CREATE INDEX partitions_by_turn ON partitions (queue_id, paged_ready, (id + 0)) WHERE paged_epoch IS NOT NULL;

-- The cause of a dead letter ends before the first frame of a stack trace. V20 explains the other steps.
ALTER TABLE dead_letters DROP COLUMN signature;
ALTER TABLE dead_letters ADD COLUMN signature text NOT NULL GENERATED ALWAYS AS (
  left(replace(regexp_replace(regexp_replace(regexp_replace(left(regexp_replace(
    regexp_replace(left(error, 1000), '\n[ \t]+at .*', ''),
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
UPDATE replay_jobs SET signature = regexp_replace(signature, '\n[ \t]+at .*', '') WHERE signature ~ '\n[ \t]+at ';
