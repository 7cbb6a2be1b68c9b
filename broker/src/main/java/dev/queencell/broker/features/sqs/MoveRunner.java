package dev.queencell.broker.features.sqs;

import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.RedriveHistory;
import dev.queencell.broker.engine.SqsCommands.Change;
import dev.queencell.broker.engine.SqsCommands.Move;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.SqsOptions.MoveStatus;
import dev.queencell.broker.storage.SqsOptions.MoveTask;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.calls.SqsCalls;
import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.share.Throttle;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Background thread that runs SQS move tasks, which move messages out of a dead-letter queue. It
 * advances the tasks round robin while this broker owns the database. Each step receives some
 * messages from the source; one commit then appends them to their destinations, deletes them from
 * the source, and stores the task's progress. So a task resumes after a crash, and neither loses
 * nor duplicates a message. Without a task the thread does not query the database.
 */
final class MoveRunner implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MoveRunner.class);
  private static final long ROUND_MS = 100;
  private static final long IDLE_MS = 1_000;

  /** How long a blocked task backs off. */
  private static final long BACK_OFF_NANOS = 1_000_000_000L;

  /** How long the messages of a step stay hidden if a crash interrupts it. */
  private static final int LEASE_SECONDS = 10;

  private final Engine engine;
  private final SqsCalls calls;
  private final Maintenance maintenance;
  private final PayloadCipher cipher;
  private final Housekeeping thread = new Housekeeping("sqs-moves");
  private final Runnable wake;
  private Map<UUID, Run> runs = new HashMap<>();

  /** The in-memory state of a running SQS move task: its rate limiter and its backoff. */
  private static final class Run {
    final Throttle pace;

    /** The task skips its steps until then. */
    long backoffUntilNanos = System.nanoTime();

    long lastMessageNanos = backoffUntilNanos;

    Run(MoveTask task) {
      int perSecond = task.perSecond() == 0 ? MoveTasks.PER_SECOND_MAX : task.perSecond();
      pace = Throttle.ofSteps(perSecond, System.nanoTime());
    }
  }

  /** Starts the thread. */
  MoveRunner(Engine engine, SqsCalls calls, Maintenance maintenance, PayloadCipher cipher) {
    this.engine = engine;
    this.calls = calls;
    this.maintenance = maintenance;
    this.cipher = cipher;
    this.wake = thread.whileBusy("run move tasks", ROUND_MS, IDLE_MS, this::round);
  }

  /** Wakes the thread, because a task has been started. */
  void wake() {
    wake.run();
  }

  /** Gives every task a step; false when there is nothing to do. */
  private boolean round() {
    if (maintenance.pushPaused() || maintenance.popPaused()) {
      return !runs.isEmpty();
    }
    var running = new HashMap<UUID, Run>();
    for (var source : calls.withRunningMove()) {
      var task = source.sqs().runningMove();
      var run = runs.containsKey(task.id()) ? runs.get(task.id()) : new Run(task);
      running.put(task.id(), run);
      if (System.nanoTime() - run.backoffUntilNanos >= 0) {
        pacedStep(source, task, run);
      }
    }
    runs = running;
    return !runs.isEmpty();
  }

  /** Runs a step, and charges its time to the tenant. After a blocked step the task backs off. */
  private void pacedStep(SqsQueue source, MoveTask task, Run run) {
    long beginNanos = System.nanoTime();
    boolean goesOn = false;
    try {
      goesOn = step(source, task, run);
    } catch (EngineUnavailableException e) {
      LOG.debug("move task {} is delayed: {}", task.id(), e.getMessage());
    } catch (RuntimeException e) {
      LOG.warn("a step of move task {} failed", task.id(), e);
    }
    var pace = engine.shares().pace;
    pace.charge(source.tenant(), System.nanoTime() - beginNanos);
    run.backoffUntilNanos =
        System.nanoTime() + Math.max(goesOn ? 0 : BACK_OFF_NANOS, pace.waitNanos(source.tenant()));
  }

  /** Moves the messages that the task's rate allows; false when the task should back off. */
  private boolean step(SqsQueue source, MoveTask task, Run run) {
    if (task.moved() >= task.toMove()) {
      return complete(source, task);
    }
    int left = (int) Math.min(task.toMove() - task.moved(), MoveTasks.PER_SECOND_MAX);
    int batch = run.pace.takeAvailable(left, System.nanoTime());
    if (batch == 0) {
      return true;
    }
    var limits = new MessageLimits(Integer.MAX_VALUE, LEASE_SECONDS, false, null);
    var ticket =
        engine.pop(
            PopRequest.ofMessages(
                source.tenant(), source.name(), batch, 0, null, Caller.UNKNOWN, limits));
    boolean movedAll = false;
    try (var share = engine.shares().responses.open(source.tenant())) {
      var popped = EngineResults.await(ticket.result());
      share.resize(popped.sharedBytes());
      if (popped.claims().isEmpty()) {
        return isDrained(source, run) && complete(source, task);
      }
      run.lastMessageNanos = System.nanoTime();
      var moves =
          Received.of(popped, cipher::opened, calls.timeline()).stream()
              .map(one -> move(source, task, one))
              .toList();
      movedAll = calls.move(source, task.id(), moves);
      return movedAll;
    } finally {
      if (!movedAll) {
        ticket.cancel();
      }
    }
  }

  private static Move move(SqsQueue source, MoveTask task, Received message) {
    var history = new RedriveHistory(source.name(), message);
    var destination =
        task.destination() == null ? Delivery.sourceQueue(history) : task.destination();
    return new Move(message.handle(), destination == null ? null : history.renewed(destination));
  }

  /**
   * Whether a source that delivered nothing has no more messages for the task. Messages in flight
   * may belong to a lost step; those that stay in flight for longer belong to a consumer.
   */
  private boolean isDrained(SqsQueue source, Run run) {
    var counts = calls.count(source);
    long quietNanos = System.nanoTime() - run.lastMessageNanos;
    return !source.options().paused().pops()
        && (counts.visible() + counts.inFlight() == 0
            || quietNanos > TimeUnit.SECONDS.toNanos(2L * LEASE_SECONDS));
  }

  private boolean complete(SqsQueue source, MoveTask task) {
    var completed = task.with(MoveStatus.COMPLETED, task.moved(), null);
    return calls.change(source, Change.of(source.sqs().withNewestMove(completed)));
  }

  /** Ends the thread; the tasks stay for the next owner. */
  @Override
  public void close() {
    thread.close();
  }
}
