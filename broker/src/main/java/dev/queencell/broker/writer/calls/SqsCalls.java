package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.DelayPartitions;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.HandleOutcome;
import dev.queencell.broker.engine.PopResult.Repeated;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Received.Handle;
import dev.queencell.broker.engine.Received.VisibilityChange;
import dev.queencell.broker.engine.SqsCommands.Change;
import dev.queencell.broker.engine.SqsCommands.Counts;
import dev.queencell.broker.engine.SqsCommands.Creation;
import dev.queencell.broker.engine.SqsCommands.Move;
import dev.queencell.broker.engine.SqsCommands.Send;
import dev.queencell.broker.engine.SqsCommands.Sent;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.jobs.HandleCommand;
import dev.queencell.broker.writer.jobs.PopRepeat;
import dev.queencell.broker.writer.sqs.SqsCounts;
import dev.queencell.broker.writer.sqs.SqsMoveCommand;
import dev.queencell.broker.writer.sqs.SqsSendCommand;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The writer's operations for the SQS-compatible API, except receives, which are pops. A method
 * that returns a future does not block; other changes block until they are durable. Commands wait
 * while the broker reloads, and fail like those of {@code Engine}. Queues of the native API count
 * as missing. Thread-safe.
 */
public record SqsCalls(WriterCalls calls) {
  /**
   * The writer time that a tenant is charged for each counted partition. It is several times the
   * CPU time, because the writer is one thread, which the pushes and pops of all tenants need.
   */
  private static final long COUNTED_PARTITION_NANOS = 2_000;

  /** A queue as it is now. A queue in memory is found without the writer or the database. */
  public CompletableFuture<Optional<SqsQueue>> find(UUID tenant, String name) {
    return calls.start(
        tenant,
        term -> {
          var queue = term.queues.sqs(tenant, name);
          return queue == null // Its tenant may be unloaded, so only the writer can say missing.
              ? term.ask(tenant, writer -> Optional.ofNullable(writer.queues.sqs(tenant, name)))
              : CompletableFuture.completedFuture(Optional.of(queue));
        });
  }

  public boolean isServing() {
    return calls.termNow() != null;
  }

  /** A tenant's queues, in no order. */
  public List<SqsQueue> list(UUID tenant) {
    var found = calls.onQueues(tenant, (writer, one) -> writer.queues.sqs(tenant, one.key.name()));
    return found.toList();
  }

  /**
   * The queues with a running message move task (StartMessageMoveTask), except those of tenants
   * that are moving or have moved to another broker; none between terms. Does not wait.
   */
  public List<SqsQueue> withRunningMove() {
    var term = calls.termNow();
    return term == null
        ? List.of()
        : term.queues.sqsWithRunningMove().stream()
            .filter(queue -> !term.tenants.isMoving(queue.tenant()))
            .toList();
  }

  /** The current time of the clock that stamps messages. */
  public long nowMicros() {
    return calls.term().nowMicros();
  }

  /** How that time relates to the wall clock. */
  public Timeline timeline() {
    return calls.timeline();
  }

  public long wallMicros() {
    return calls.clock.wallMicros();
  }

  /** Creates a queue, if the tenant has fewer than {@code queuesMax}, native ones included. */
  public Creation create(UUID tenant, String name, Change change, int queuesMax) {
    var options = OptionsJson.ofNewSqsQueue(change.options(), change.sqs());
    return calls.inSteps(
        tenant, (writer, command) -> writer.sqsQueues.create(name, options, queuesMax, command));
  }

  /** Compare-and-set of a queue's options; false when they have changed or the queue is gone. */
  public boolean change(SqsQueue seen, Change change) {
    return calls.onWriter(seen.tenant(), writer -> writer.sqsQueues.change(seen, change));
  }

  /** Reserves a queue's name for a while, then deletes the queue unless it is gone or replaced. */
  public void delete(SqsQueue queue) {
    var tenant = queue.tenant();
    calls.<Void>inSteps(
        tenant, (writer, command) -> writer.sqsQueues.reserve(queue.name(), command));
    calls.onWriter(
        tenant,
        writer ->
            writer.directory.find(queue) != null
                && writer.removals.deleteQueue(tenant, queue.name()));
  }

  /** Deletes all messages of a queue, those in flight and the delayed ones too. */
  public void purge(SqsQueue queue) {
    var _ = new QueueCalls(calls).purge(queue.tenant(), queue.name(), /* partition= */ null);
  }

  /** Counts visible, in-flight and delayed messages; this thread reads what memory can't tell. */
  public Counts count(SqsQueue queue) {
    return countInMemory(queue).finish(calls::readSegments);
  }

  /**
   * The same for a client, which may ask in a loop. The count takes one of the permits for costly
   * lists, and is charged by its partitions, so that a tenant whose counts keep the writer busy is
   * slowed down. Throws an {@link HttpProblem} 429 when no permit has come in time.
   */
  public Counts countInTurn(SqsQueue queue, long waitMsMax) {
    var permit = calls.shares().listings.take(queue.tenant(), waitMsMax);
    SqsCounts counts = null;
    try {
      counts = countInMemory(queue);
    } finally {
      permit.end(counts == null ? 0 : counts.partitions * COUNTED_PARTITION_NANOS);
    }
    return counts.finish(calls::readSegments);
  }

  private SqsCounts countInMemory(SqsQueue queue) {
    return calls.onWriter(
        queue.tenant(),
        writer -> new SqsCounts(writer.directory.find(queue), writer.commit.nowMicros()));
  }

  /**
   * Appends messages; one outcome for each, in order. While an overloaded broker throttles the
   * queue's producers, the outcomes are delayed (<em>held</em>), though the messages are durable.
   * The tenant's FIFO queues may have {@code groupsMax} message groups (partitions) together.
   */
  public CompletableFuture<List<Sent>> send(
      SqsQueue queue, List<Send> sends, int groupsMax, QueueCaps caps) {
    // The proxy's retry must not store again what an earlier attempt has stored. A FIFO queue has
    // deduplication ids; a standard queue is searched for the tags that the proxy gave the items.
    if (sends.isEmpty() || queue.isFifo() || !PushTag.isRepeat(sends.getFirst().item().tag())) {
      return send(queue, sends, groupsMax, caps, Map.of());
    }
    var items = new ArrayList<PushItem>();
    for (var send : sends) {
      var item = send.item();
      items.add(item);
      // A standard queue has a partition for each delay. The earlier attempt may have used the one
      // for this exact delay, or the one that similar delays share, so both are searched.
      if (item.delaySeconds() > 0) {
        items.add(item.inPartition(DelayPartitions.shared(item.delaySeconds())));
      }
    }
    return CompletableFuture.supplyAsync(
            () -> calls.ownership.repeatedPushes.findStored(calls, queue.tenant(), items),
            Thread::startVirtualThread) // The search blocks.
        .thenCompose(stored -> send(queue, sends, groupsMax, caps, stored));
  }

  /** The same without the messages that an earlier attempt has {@code stored}, by their tags. */
  private CompletableFuture<List<Sent>> send(
      SqsQueue queue, List<Send> sends, int groupsMax, QueueCaps caps, Map<Long, UUID> stored) {
    var sent =
        calls.start(
            queue.tenant(),
            term -> {
              term.counters.pushRequests.increment();
              term.counters.pushMessages.add(sends.size());
              return term.start(
                  new SqsSendCommand(
                      queue, sends, groupsMax, caps, calls.ownership.repeatedPushes, stored));
            });
    var holds = calls.shares().pushHolds;
    if (!holds.slows(queue.tenant(), queue.name())) {
      return sent;
    }
    // A held send keeps its body and the messages that were made of it.
    long bytes = 2 * sends.stream().mapToLong(send -> send.item().contentBytes()).sum();
    return sent.thenCompose(outcomes -> {
      var turn = holds.hold(queue.tenant(), queue.name(), sends.size(), bytes);
      return turn == null ? sent : turn.thenApply(_ -> outcomes);
    });
  }

  /** Deletes received messages; one outcome for each, in order. */
  public CompletableFuture<List<HandleOutcome>> complete(SqsQueue queue, List<Handle> handles) {
    return calls.submit(queue.tenant(), () -> new HandleCommand.Completion(queue, handles));
  }

  /** Sets new visibility deadlines, at most {@code secondsMax} after each message's receive. */
  public CompletableFuture<List<HandleOutcome>> hide(
      SqsQueue queue, List<VisibilityChange> changes, int secondsMax) {
    return calls.submit(
        queue.tenant(), () -> new HandleCommand.DeadlineChange(queue, changes, secondsMax));
  }

  /**
   * For a retried receive: returns the messages of a recent lease again, unless one was deleted or
   * changed. Their bytes count in {@code share} of the response memory, which the caller closes.
   */
  public CompletableFuture<Repeated> repeat(
      SqsQueue queue, UUID leaseId, int leaseSeconds, int withinSeconds, Share share) {
    return calls.submit(
        queue.tenant(), () -> new PopRepeat(queue, leaseId, leaseSeconds, withinSeconds, share));
  }

  /** Does a step of a move task; false when some of the messages are left in the source. */
  public boolean move(SqsQueue source, UUID taskId, List<Move> moves) {
    return EngineResults.await(
        calls.submit(source.tenant(), () -> new SqsMoveCommand(source, taskId, moves)));
  }
}
