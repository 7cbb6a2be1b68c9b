package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * A test's handle on one queue in a {@link Simulation}, consumed by the default group. Payloads are
 * plain texts.
 */
record SimulatedQueue(Simulation simulation, UUID tenant, String name) {
  static final MessageLimits ORDINARY = MessageLimits.ordinary(PlanHeaders.NO_LIMIT);

  /** Sets options, written with apostrophes. */
  SimulatedQueue configure(String options) {
    var json = Json.mapper().readTree("{" + options.replace('\'', '"') + "}");
    simulation.engine().configure(tenant, name, null, null, (ObjectNode) json, false);
    return this;
  }

  /** Pushes to the partition "p". */
  void push(String... texts) {
    pushTo("p", 0, texts);
  }

  void pushTo(String partition, int delaySeconds, String... texts) {
    var items =
        Stream.of(texts)
            .map(text ->
                new PushItem(
                    name, partition, null, null, Slice.utf8(text), null, delaySeconds, null));
    simulation.engine().push(tenant, items.toList());
  }

  /** Pushes the same texts to each of the partitions "p0", "p1" and so on, a request for each. */
  void pushToPartitions(int partitions, String... texts) {
    for (int i = 0; i < partitions; i++) {
      pushTo("p" + i, 0, texts);
    }
  }

  List<Received> pop(int batch) {
    return pop(batch, null, ORDINARY);
  }

  List<Received> pop(int batch, UUID leaseId, MessageLimits limits) {
    var response = start(batch, 0, leaseId, limits);
    assertTrue(response.isDone(), "a pop without a wait is answered at once");
    return response.join();
  }

  CompletableFuture<List<Received>> start(
      int batch, long waitMs, UUID leaseId, MessageLimits limits) {
    var request =
        PopRequest.ofMessages(tenant, name, batch, waitMs, leaseId, Caller.UNKNOWN, limits);
    return simulation
        .engine()
        .pop(request)
        .result()
        .thenApply(result -> Received.of(result, stored -> stored, simulation.engine().timeline()));
  }

  /** Starts a pop for one message of one partition. */
  CompletableFuture<List<Received>> startOn(String partition, long waitMs) {
    var request =
        PopRequests.plain(
            tenant,
            name,
            partition,
            null,
            null,
            PopRequest.QUEUE_MODE,
            1,
            1,
            false,
            waitMs,
            0,
            false,
            null);
    return simulation.engine().pop(request).result().thenApply(SimulatedQueue::messages);
  }

  static List<Received> messages(PopResult result) {
    return Received.of(result, stored -> stored, Timeline.STEADY);
  }

  static List<String> texts(List<Received> messages) {
    return messages.stream().map(message -> message.payload().text()).toList();
  }

  AckOutcome ack(Received message, AckStatus status) {
    return ack(List.of(message), status).getFirst();
  }

  List<AckOutcome> ack(List<Received> messages, AckStatus status) {
    return ackItems(messages.stream().map(message -> item(message, status)).toList());
  }

  /** Sends acknowledgements that the test has built, in one request. */
  List<AckOutcome> ack(AckItem... items) {
    return ackItems(List.of(items));
  }

  List<AckOutcome> ackItems(List<AckItem> items) {
    return EngineResults.await(
        simulation.engine().startAck(tenant, Grants.ALL, PopRequest.QUEUE_MODE, items));
  }

  /** An acknowledgement with its offset, as the libraries send it; a span ignores the offset. */
  static AckItem item(Received message, AckStatus status) {
    return new AckItem(
        message.frame().transactionId(),
        message.handle().partitionId().toString(),
        status,
        message.handle().leaseId().toString(),
        null,
        false,
        message.handle().offset(),
        -1,
        null);
  }

  /** Seeks to the end of all partitions; returns their number. */
  int seekToEnd() {
    var place = new CursorKey(tenant, PopRequest.QUEUE_MODE, name, null);
    return new GroupCalls(simulation.engine().calls()).seek(place, null, PlanHeaders.NO_LIMIT);
  }

  QueueView view() {
    return simulation.engine().queue(tenant, name, null).orElseThrow();
  }

  /** The cursor of the only partition. */
  GroupState.Cursor cursor() {
    var groups = new GroupCalls(simulation.engine().calls()).list(tenant, null);
    return groups
        .flatMap(List::stream)
        .filter(group -> group.queue().equals(name))
        .findFirst()
        .orElseThrow()
        .cursors()
        .getFirst();
  }
}
