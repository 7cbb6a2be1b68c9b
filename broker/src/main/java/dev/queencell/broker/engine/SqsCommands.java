package dev.queencell.broker.engine;

import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.SqsOptions;
import dev.queencell.platform.Json;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/** The arguments and results of the writer's commands for the SQS-compatible API. */
public interface SqsCommands {
  /** How long a deduplication id is remembered after its first send. */
  long DEDUPLICATION_MICROS = 300_000_000L;

  /** How long a deleted queue's name stays taken, and how long a purge blocks the next one. */
  long COOL_DOWN_MICROS = 60_000_000L;

  /** The end of every FIFO queue's name. */
  String FIFO_SUFFIX = ".fifo";

  /** Whether an SQS queue of this name is a FIFO queue. */
  static boolean isFifo(String queueName) {
    return queueName.endsWith(FIFO_SUFFIX);
  }

  /**
   * An immutable snapshot of an SQS queue's identity and options.
   *
   * @param id distinguishes the queue from an earlier or later one of its name
   */
  record SqsQueue(UUID tenant, long id, String name, long createdAtMicros, QueueOptions options) {
    public SqsOptions sqs() {
      return options.sqs();
    }

    public boolean isFifo() {
      return SqsCommands.isFifo(name);
    }
  }

  /**
   * A change of an SQS queue's options.
   *
   * @param options the native ones that change, as a configure call names them
   */
  record Change(ObjectNode options, SqsOptions sqs) {
    public static Change of(SqsOptions sqs) {
      return new Change(Json.object(), sqs);
    }
  }

  /** The result of creating an SQS queue. */
  enum Creation {
    CREATED,
    /** An SQS queue or a native one has the name. */
    NAME_TAKEN,
    DELETED_RECENTLY,
    TOO_MANY_QUEUES
  }

  /**
   * One message of an SQS send.
   *
   * @param deduplicationId unique for {@link #DEDUPLICATION_MICROS}; null for none
   * @param deduplicationGroup the message group in which the id is unique; null for the whole queue
   */
  record Send(PushItem item, String deduplicationId, String deduplicationGroup) {}

  /** Why a queue refuses a message of an SQS send. */
  enum Obstacle {
    NO_QUEUE,
    PAUSED,
    FULL,
    NO_ENCRYPTION_KEY,
    TOO_MANY_GROUPS
  }

  /**
   * The result of sending one SQS message: the stored message's id and offset, or for a duplicate
   * those of the original.
   *
   * @param obstacle null when the message is stored; else the other components are empty
   */
  record Sent(UUID id, long atMicros, long offset, boolean duplicate, Obstacle obstacle) {
    public static Sent refused(Obstacle obstacle) {
      return new Sent(null, 0, 0, false, obstacle);
    }
  }

  /**
   * A message that an SQS move task has received from a dead-letter queue, and its copy for the
   * destination.
   *
   * @param item the new message; null when the message names no queue that it came from
   */
  record Move(Received.Handle handle, PushItem item) {}

  /** The numbers of visible, in-flight and delayed messages in an SQS queue. */
  record Counts(long visible, long inFlight, long delayed) {}
}
