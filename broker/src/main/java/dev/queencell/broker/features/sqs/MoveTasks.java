package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;
import static dev.queencell.api.sqs.SqsError.RESOURCE_NOT_FOUND;

import dev.queencell.api.sqs.SqsException;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.engine.SqsCommands.Change;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.storage.SqsOptions.MoveStatus;
import dev.queencell.broker.storage.SqsOptions.MoveTask;
import dev.queencell.broker.writer.calls.SqsCalls;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Handles the SQS actions that start, list and cancel tasks that move messages out of a dead-letter
 * queue. A queue stores its ten latest tasks in its options, and the {@link MoveRunner} moves the
 * messages. Each action blocks. Thread-safe.
 */
record MoveTasks(SqsCalls calls, Queues queues, MoveRunner runner) {
  static final int PER_SECOND_MAX = 500;

  private static final Plural RESULTS = Plural.list("Results", "ListMessageMoveTasksResultEntry");
  private static final String SOURCE = "SourceArn";
  private static final String DESTINATION = "DestinationArn";
  private static final String PER_SECOND = "MaxNumberOfMessagesPerSecond";
  private static final String HANDLE = "TaskHandle";
  private static final String MOVED = "ApproximateNumberOfMessagesMoved";
  private static final int TASKS_KEPT = 10;

  Result start(ActionCall call, Parameters parameters) {
    var source = queueOfArn(call, parameters, SOURCE);
    int perSecond = parameters.number(PER_SECOND, 1, PER_SECOND_MAX, 0);
    if (calls.list(call.tenant).stream().noneMatch(queue -> Queues.isSourceOf(queue, source))) {
      throw INVALID_PARAMETER_VALUE.because(
          "The source '" + source.name() + "' is not the dead-letter queue of any queue.");
    }
    var task =
        new MoveTask(
            UUID.randomUUID(),
            destination(call, parameters, source),
            perSecond,
            call.limit(SqsHeaders.MESSAGE_GROUPS_MAX),
            calls.count(source).visible(),
            calls.wallMicros(),
            MoveStatus.RUNNING,
            0,
            null);
    queues.change(
        call,
        source.name(),
        queue -> {
          if (queue.sqs().runningMove() != null) {
            throw INVALID_PARAMETER_VALUE.because(
                "A move task is already running on '" + queue.name() + "'.");
          }
          var all = Stream.concat(Stream.of(task), queue.sqs().moves().stream());
          return Change.of(queue.sqs().withMoves(all.limit(TASKS_KEPT).toList()));
        });
    runner.wake();
    call.count(task.toMove());
    return call.result().text(HANDLE, handle(source.name(), task));
  }

  /** The name of the one destination; null when each message goes back to where it came from. */
  private String destination(ActionCall call, Parameters parameters, SqsQueue source) {
    var arn = parameters.text(DESTINATION);
    if (arn == null || arn.isEmpty()) {
      return null;
    }
    var destination = queueOfArn(call, parameters, DESTINATION);
    if (destination.isFifo() != source.isFifo() || destination.id() == source.id()) {
      throw INVALID_PARAMETER_VALUE.because(
          "The destination must be another queue of the source's kind, FIFO or standard.");
    }
    return destination.name();
  }

  Result list(ActionCall call, Parameters parameters) {
    var source = queueOfArn(call, parameters, SOURCE);
    int max = parameters.number("MaxResults", 1, TASKS_KEPT, 1);
    var result = call.result();
    return result.structures(
        RESULTS,
        source.sqs().moves().stream().limit(max).toList(),
        task -> {
          if (task.status() == MoveStatus.RUNNING) {
            result.text(HANDLE, handle(source.name(), task));
          }
          result.text("Status", task.status().name()).text(SOURCE, call.arn(source.name()));
          if (task.destination() != null) {
            result.text(DESTINATION, call.arn(task.destination()));
          }
          if (task.perSecond() > 0) {
            result.number(PER_SECOND, task.perSecond());
          }
          result.number(MOVED, task.moved());
          result.number("ApproximateNumberOfMessagesToMove", task.toMove());
          result.text("FailureReason", task.failure());
          result.number("StartedTimestamp", task.startedAtMicros() / 1_000);
        });
  }

  /** Cancels a task. Steps and cancellations are atomic, so no task is ever CANCELLING. */
  Result cancel(ActionCall call, Parameters parameters) {
    var handle = parameters.required(HANDLE);
    var source = queues.find(call, queueNameIn(handle)).orElseThrow(MoveTasks::notRunning);
    var change =
        queues.change(
            call,
            source.name(),
            queue -> {
              var task = queue.sqs().runningMove();
              if (task == null || !handle(queue.name(), task).equals(handle)) {
                throw notRunning();
              }
              var cancelled = task.with(MoveStatus.CANCELLED, task.moved(), null);
              return Change.of(queue.sqs().withNewestMove(cancelled));
            });
    return call.result().number(MOVED, change.sqs().moves().getFirst().moved());
  }

  private static String handle(String queueName, MoveTask task) {
    var text = task.id() + " " + queueName;
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String queueNameIn(String handle) {
    try {
      var text = new String(Base64.getUrlDecoder().decode(handle), StandardCharsets.UTF_8);
      return text.substring(text.indexOf(' ') + 1);
    } catch (IllegalArgumentException e) {
      throw notRunning();
    }
  }

  private static SqsException notRunning() {
    return RESOURCE_NOT_FOUND.because("No running move task has this TaskHandle.");
  }

  private SqsQueue queueOfArn(ActionCall call, Parameters parameters, String parameter) {
    var arn = parameters.required(parameter);
    var name = ActionCall.queueNameOfArn(arn);
    if (name == null) {
      throw INVALID_PARAMETER_VALUE.because(
          parameter + " is not a queue ARN: " + Texts.quoted(arn));
    }
    return queues
        .find(call, name)
        .orElseThrow(() ->
            RESOURCE_NOT_FOUND.because(
                "The queue %s of %s does not exist.".formatted(Texts.quoted(name), parameter)));
  }
}
