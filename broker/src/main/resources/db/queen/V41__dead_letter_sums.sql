-- The number and the bytes of each partition's dead letters, so that a start reads no dead letter. The true sums are
-- those of both tables together. A statement that adds or deletes dead letters only appends to dead_letter_changes, so
-- the writer's commit waits for no row and updates none. Retention folds the changes into the sums.
CREATE TABLE dead_letter_sums (
  queue_id bigint NOT NULL,
  partition_id bigint NOT NULL,
  letters bigint NOT NULL,
  bytes bigint NOT NULL,
  PRIMARY KEY (queue_id, partition_id)
) WITH (fillfactor = 70, vacuum_truncate = off);

CREATE TABLE dead_letter_changes (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  queue_id bigint NOT NULL,
  partition_id bigint NOT NULL,
  letters bigint NOT NULL,
  bytes bigint NOT NULL
);

-- Triggers, so that a move, the removal of a queue and an operator's DELETE count too. A logical replica that
-- subscribes to the changes gets the publisher's rows.
CREATE FUNCTION note_dead_letters() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  sign integer := CASE TG_OP WHEN 'INSERT' THEN 1 ELSE -1 END;
BEGIN
  IF current_setting('session_replication_role') = 'replica' THEN
    IF EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = 'queen.dead_letter_changes'::regclass) THEN
      RETURN NULL;
    END IF;
  END IF;
  IF TG_OP = 'TRUNCATE' THEN
    DELETE FROM queen.dead_letter_changes;
    DELETE FROM queen.dead_letter_sums;
  ELSE
    INSERT INTO queen.dead_letter_changes (queue_id, partition_id, letters, bytes)
    SELECT queue_id, partition_id, sign * count(*),
      sign * sum(queen.dead_letter_bytes(payload, headers, transaction_id, error))
    FROM changed
    GROUP BY queue_id, partition_id;
  END IF;
  RETURN NULL;
END
$$;

CREATE TRIGGER note_insert AFTER INSERT ON dead_letters REFERENCING NEW TABLE AS changed
EXECUTE FUNCTION note_dead_letters();
CREATE TRIGGER note_delete AFTER DELETE ON dead_letters REFERENCING OLD TABLE AS changed
EXECUTE FUNCTION note_dead_letters();
CREATE TRIGGER note_truncate AFTER TRUNCATE ON dead_letters EXECUTE FUNCTION note_dead_letters();
ALTER TABLE dead_letters
  ENABLE ALWAYS TRIGGER note_insert, ENABLE ALWAYS TRIGGER note_delete, ENABLE ALWAYS TRIGGER note_truncate;

INSERT INTO dead_letter_sums
SELECT queue_id, partition_id, count(*), sum(dead_letter_bytes(payload, headers, transaction_id, error))
FROM dead_letters
GROUP BY queue_id, partition_id;

-- By the address of a message. A transaction id may be too long for an index.
DROP INDEX dead_letters_partition;
CREATE INDEX dead_letters_address ON dead_letters (partition_id, sha256(transaction_id));

CREATE INDEX replay_jobs_running ON replay_jobs (id) WHERE state = 'running';
CREATE INDEX former_partitions_expiry ON former_partitions (expires_at);
