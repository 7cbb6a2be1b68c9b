package dev.queencell.broker.storage;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The additional configuration and state of an SQS queue. It is stored inside the queue's ordinary
 * options, so it is moved and deleted with the queue. Immutable.
 *
 * @param attributes the attributes that were set and have no native option, as they are returned
 * @param redrive the parsed {@code RedrivePolicy}; null for none
 * @param purgedAtMicros when the last purge began; 0 for never
 * @param moves the latest move tasks out of this queue, newest first; only the first can be running
 * @param hasTakenDeadLetters a redrive policy, which may be gone by now, has moved a message here
 */
public record SqsOptions(
    Map<String, String> attributes,
    Map<String, String> tags,
    Redrive redrive,
    long modifiedAtMicros,
    long purgedAtMicros,
    List<MoveTask> moves,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) @JsonSetter(nulls = Nulls.AS_EMPTY)
        boolean hasTakenDeadLetters) {

  public static final SqsOptions NONE =
      new SqsOptions(Map.of(), Map.of(), null, 0, 0, List.of(), false);

  /**
   * An SQS redrive policy: a message that was received too often moves to a dead-letter queue.
   *
   * @param target the name of the dead-letter queue
   */
  public record Redrive(String target, int maxReceiveCount) {}

  /** The state of an SQS task that moves messages out of a dead-letter queue. */
  public enum MoveStatus {
    RUNNING,
    COMPLETED,
    CANCELLED,
    FAILED
  }

  /**
   * An SQS task that moves the messages out of a dead-letter queue, with its progress.
   *
   * @param destination a queue's name; null sends each message to the queue that it came from
   * @param perSecond 0 when the client set no rate
   * @param groupsMax the plan's limit on message groups when the task began
   * @param toMove the messages that the queue held at the start; the task moves no more
   * @param failure null unless the task has failed
   */
  public record MoveTask(
      UUID id,
      String destination,
      int perSecond,
      int groupsMax,
      long toMove,
      long startedAtMicros,
      MoveStatus status,
      long moved,
      String failure) {

    /** The same task at a later point. */
    public MoveTask with(MoveStatus newStatus, long newMoved, String newFailure) {
      return new MoveTask(
          id,
          destination,
          perSecond,
          groupsMax,
          toMove,
          startedAtMicros,
          newStatus,
          newMoved,
          newFailure);
    }
  }

  public SqsOptions {
    attributes = Map.copyOf(attributes);
    tags = Map.copyOf(tags);
    moves = List.copyOf(moves);
  }

  /** The running move task; null for none. */
  public MoveTask runningMove() {
    return moves.isEmpty() || moves.getFirst().status() != MoveStatus.RUNNING
        ? null
        : moves.getFirst();
  }

  public SqsOptions takingDeadLetters() {
    return new SqsOptions(attributes, tags, redrive, modifiedAtMicros, purgedAtMicros, moves, true);
  }

  public SqsOptions withAttributes(Map<String, String> all, Redrive newRedrive, long atMicros) {
    return new SqsOptions(
        all, tags, newRedrive, atMicros, purgedAtMicros, moves, hasTakenDeadLetters);
  }

  public SqsOptions withTags(Map<String, String> all) {
    return new SqsOptions(
        attributes, all, redrive, modifiedAtMicros, purgedAtMicros, moves, hasTakenDeadLetters);
  }

  public SqsOptions purgedAt(long micros) {
    return new SqsOptions(
        attributes, tags, redrive, modifiedAtMicros, micros, moves, hasTakenDeadLetters);
  }

  public SqsOptions withMoves(List<MoveTask> all) {
    return new SqsOptions(
        attributes, tags, redrive, modifiedAtMicros, purgedAtMicros, all, hasTakenDeadLetters);
  }

  /** The same options after the newest move task has changed. */
  public SqsOptions withNewestMove(MoveTask task) {
    var all = moves.toArray(MoveTask[]::new);
    all[0] = task;
    return withMoves(List.of(all));
  }
}
