package dev.queencell.broker.engine;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.SqsCommands.Change;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.SqsOptions;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.Simulation;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.LogCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.calls.SqsCalls;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * Generates the random requests of a {@link ComparedHistory}, on two native queues and two SQS
 * queues.
 */
final class ComparedClient {
  static final UUID TENANT = new UUID(1, 1);
  private static final List<String> QUEUES = List.of("app.a", "app.a", "app.a", "app.b");
  private static final List<String> SQS_QUEUES = List.of("standard", "orders.fifo");
  private static final List<String> PARTITIONS = List.of("p", "p", "q", "r", "Default", "Default");
  private static final List<String> GROUPS =
      List.of(PopRequest.QUEUE_MODE, PopRequest.QUEUE_MODE, PopRequest.QUEUE_MODE, "g", "h");
  private static final Caller CALLER = new Caller("127.0.0.1 worker", "test");

  private final Simulation simulation;
  private final Choices choices;
  private final boolean reportsErrors;
  private final BiConsumer<String, Object> transcript;
  private final Map<String, Runnable> steps = new HashMap<>();
  private final List<String> weightedSteps = new ArrayList<>();
  private final List<Batch> batches = new ArrayList<>();
  private CompletableFuture<?> longPoll = CompletableFuture.completedFuture(null);
  private int pushed;

  /**
   * A replay takes paged-out partitions in another order, and no order between partitions is
   * promised. So each pop of a whole queue is repeated until it has had all partitions, one by one.
   */
  private boolean ignoresOrder;

  private record Batch(PopRequest pop, List<Received> messages) {
    UUID leaseId() {
      return messages.getFirst().handle().leaseId();
    }
  }

  ComparedClient(
      Simulation simulation,
      Choices choices,
      boolean reportsErrors,
      BiConsumer<String, Object> transcript) {
    this.simulation = simulation;
    this.choices = choices;
    this.reportsErrors = reportsErrors;
    this.transcript = transcript;
    for (var queue : new TreeSet<>(QUEUES)) {
      Stream.of("delivery", "leaseTime", "retryLimit", "retentionEnabled", "retryLimitCounts")
          .limit(3 + choices.below("moreMainOptions", 3))
          .skip(choices.oneIn("leftToConsumer", 4) ? 1 : 0)
          .forEach(name -> configure(queue, DrawnOptions.draw(choices, name)));
      for (int i = choices.below("otherOptions", 12); i > 0; i--) {
        configure(queue, DrawnOptions.draw(choices));
      }
    }
    draws(5, "push", this::push);
    draws(9, "pop", this::pop);
    draws(6, "report", this::report);
    draws(4, "waitAWhile", this::waitAWhile);
    draws(2, "list", this::list);
    draws(2, "manage", this::manage);
    if (choices.oneIn("sqs", 3)) {
      SQS_QUEUES.forEach(this::createSqsQueue);
      draws(6, "send", this::send);
      draws(9, "receive", this::receive);
      draws(1, "purgeSqs", () -> sqs().purge(sqsQueue(choices.pick("queue", SQS_QUEUES))));
    }
  }

  private void draws(int weight, String name, Runnable step) {
    steps.put(name, step);
    weightedSteps.addAll(Collections.nCopies(weight, name));
  }

  /** Draws pops whose results don't depend on the order of partitions, and more replays. */
  void ignoreOrderOfPartitions() {
    ignoresOrder = true;
    draws(5, "changeWholeQueue", this::changeWholeQueue);
    draws(8, "catchUp", this::catchUp);
  }

  void step() {
    steps.get(choices.pick("step", weightedSteps)).run();
  }

  boolean isWaiting() {
    return !longPoll.isDone();
  }

  private void call(String request, Supplier<?> call) {
    try {
      transcript.accept(request, call.get());
    } catch (OptionRefusedException | HttpProblem refusal) {
      transcript.accept(request, refusal.getMessage());
    }
  }

  private void configure(String queue, ObjectNode options) {
    // A paged-out backlog may hold up a change of mode that a backlog in memory allows.
    if (ignoresOrder
        && options.has("delivery")
        && engine().queue(TENANT, queue, null).map(QueueView::pending).orElse(0L) > 0) {
      return;
    }
    call(
        "configure " + queue + options,
        () -> engine().configure(TENANT, queue, "app", null, options, false).pending());
  }

  private void waitAWhile() {
    var time = Duration.ofSeconds(choices.pick("seconds", List.of(1, 3, 3, 6, 6, 12, 310)));
    transcript.accept("wait", time);
    simulation.pass(time);
  }

  private PushItem item(String queue, int delaySeconds) {
    int number = choices.oneIn("duplicate", 8) ? choices.below("original", pushed + 1) : ++pushed;
    var text = Slice.utf8("m" + number);
    return new PushItem(
        queue, choices.pick("partition", PARTITIONS), text, null, text, null, delaySeconds, null);
  }

  private int delaySeconds() {
    return choices.oneIn("delayed", 8) ? choices.pick("delay", List.of(2, 9, 400)) : 0;
  }

  private void push() {
    var queue = choices.pick("queue", QUEUES);
    var items = Stream.generate(() -> item(queue, delaySeconds())).limit(upTo("items", 5)).toList();
    call(
        "push "
            + queue
            + items.stream().map(one -> one.partition() + "+" + one.delaySeconds()).toList(),
        () ->
            engine().push(TENANT, items).stream()
                .map(one -> Arrays.asList(one.status(), one.messageId(), one.failure()))
                .toList());
  }

  private void pop() {
    var queue = choices.oneIn("discovery", 6) ? null : choices.pick("queue", QUEUES);
    var partition =
        queue != null && choices.oneIn("pinned", 4) ? choices.pick("partition", PARTITIONS) : null;
    var group = choices.pick("group", GROUPS);
    boolean autoAck = choices.oneIn("autoAck", 8);
    long waitMs = !isWaiting() && choices.oneIn("waits", 12) ? 500 : 0;
    var from =
        choices.oneIn("fromTime", 6)
            ? simulation.clock().instant().plusSeconds(choices.pick("seconds", List.of(-4, 4)))
            : null;
    if (ignoresOrder && partition == null) {
      popEach(queue, group, upTo("batch", 4), autoAck, choices.either("fromNew"), from);
      return;
    }
    boolean isLimited = choices.oneIn("limited", 10) && waitMs == 0;
    var limits = MessageLimits.ordinary(isLimited ? 3 : PlanHeaders.NO_LIMIT);
    int messages = upTo("batch", 4);
    int partitions = choices.below("partitions", 3);
    boolean fromNew = choices.either("fromNew");
    var width = choices.pick("width", List.of(PopRequest.Width.values()));

    start(
        new PopRequest(
            TENANT,
            new PopRequest.Source(queue, partition, "app", null),
            new PopRequest.Subscriber(
                group,
                fromNew,
                from,
                group.equals("h") && choices.either("conflates"),
                choices.either("choosesJobs")),
            new PopRequest.Batch(messages, partitions, width),
            new PopRequest.Lease(autoAck, 0, null, CALLER),
            waitMs,
            PopRequest.Allowed.anyGroup(limits)));
    if (isLimited) {
      // A cursor that has met the limit pauses for a moment, and a restart would end that pause.
      simulation.pass(Duration.ofMillis(102));
    }
  }

  private void catchUp() {
    var queue = choices.pick("queue", QUEUES);
    for (var group : new TreeSet<>(GROUPS)) {
      if (!choices.oneIn("lags", 4)) {
        popEach(queue, group, 100, true, choices.either("fromNew"), null);
      }
    }
  }

  private void popEach(
      String queue, String group, int batch, boolean autoAck, boolean fromNew, Instant from) {
    var pop =
        new PopRequest(
            TENANT,
            new PopRequest.Source(queue, null, "app", null),
            new PopRequest.Subscriber(group, fromNew, from, false, choices.either("choosesJobs")),
            new PopRequest.Batch(batch, 1, PopRequest.Width.SENT),
            new PopRequest.Lease(autoAck, 0, null, CALLER),
            0,
            PopRequest.Allowed.anyGroup(MessageLimits.ordinary(PlanHeaders.NO_LIMIT)));
    var results =
        Stream.generate(() -> engine().pop(pop).result().getNow(null))
            .takeWhile(result -> !result.claims().isEmpty())
            .sorted(Comparator.comparing(result -> result.claims().getFirst().partitionId()));
    transcript.accept(
        "pop each " + Arrays.asList(queue, group, batch, autoAck, fromNew, from),
        results.map(result -> keep(pop, result)).toList());
  }

  private void changeWholeQueue() {
    var key =
        new GroupCommands.CursorKey(
            TENANT, choices.pick("group", GROUPS), choices.pick("queue", QUEUES), null);
    int seconds = choices.pick("seconds", List.of(-1, 1, 4, 13, 100_000));
    long since =
        seconds < 0
            ? Long.MAX_VALUE
            : engine().calls().term().nowMicros() - seconds * 1_000_000L + 1_500;
    switch (choices.below("case", 8)) {
      case 0 ->
          call(
              "purge " + key,
              () -> new QueueCalls(engine().calls()).purge(TENANT, key.queue(), null));
      case 1, 2 ->
          call(
              "delete " + key,
              () ->
                  new GroupCalls(engine().calls())
                      .delete(TENANT, key.group(), key.queue(), choices.either("deleteMetadata")));
      default -> call("seek " + key + " by " + seconds, () -> simulation.seek(key, since));
    }
  }

  /** Lists what the routes put together from memory and pages. */
  private void listInPages() {
    var calls = engine().calls();
    for (var queue : engine().queues(TENANT)) {
      transcript.accept("queue", queue);
      var group = choices.pick("group", GROUPS);
      var view = engine().queue(TENANT, queue.name(), group).orElseThrow();
      transcript.accept(
          "depth",
          List.of(view.pending(), view.pendingPartitions(), view.ready(), view.readyPartitions()));
      transcript.accept(
          "partitions",
          view.partitions().size() == view.partitionCount()
              ? view.partitions()
              : new QueueCalls(calls)
                  .partitions(TENANT, queue.name(), group, PartitionFilter.ALL)
                  .toList());
      for (long since : List.of(PartitionWrite.BY_NAME, 0L)) {
        var written =
            new LogCalls(calls)
                .writtenSince(
                    TENANT, queue.name(), since, new PartitionWrite.SortKey(Long.MIN_VALUE, ""), 2);
        transcript.accept(
            "written",
            written.orElseThrow().stream()
                // Redrives of one step come microseconds apart, in any order.
                .map(one ->
                    since == 0
                        ? "Micros=" + one.place().micros()
                        : one.place().name() + one.lastOffset())
                .toList());
      }
    }
    var browsed = new LogCalls(calls).partitions(new Scope(TENANT, null, null, null), null, 100);
    transcript.accept(
        "browse",
        browsed.partitions().stream()
            // The partitions that get redrives are compared by name, not by their last write.
            .sorted(
                Comparator.comparing(
                    one -> one.queue().equals(SQS_QUEUES.getFirst()) ? one.name() : ""))
            .toList());
    var groups = new GroupCalls(calls);
    for (var group : groups.list(TENANT, null).flatMap(List::stream).toList()) {
      var pages =
          group.pagedOut().count() == 0
              ? Stream.of(group)
              : groups
                  .pages(TENANT, group.name(), group.queue(), PartitionFilter.ALL)
                  .flatMap(List::stream);
      var cursors =
          pages
              .flatMap(page -> page.cursors().stream())
              .map(one ->
                  one.partition()
                      + Arrays.asList(one.lag(), one.nextOffset(), one.open(), one.delivery()));
      transcript.accept(
          "group " + group.name(),
          List.of(
              group.cursors().size() + group.pagedOut().count(),
              group.cursors().stream().mapToLong(GroupState.Cursor::lag).sum()
                  + group.pagedOut().lag(),
              cursors.sorted().toList()));
    }
  }

  private void start(PopRequest pop) {
    var request =
        "pop "
            + Arrays.asList(
                pop.queue(),
                pop.partition(),
                pop.group(),
                pop.batch().messages(),
                pop.batch().partitions(),
                pop.batch().width(),
                pop.autoAck(),
                pop.waitMs(),
                pop.limits().openMax());
    var response =
        engine()
            .pop(pop)
            .result()
            .handle(
                (result, refusal) -> refusal == null ? keep(pop, result) : refusal.getMessage());
    if (response.isDone()) {
      transcript.accept(request, response.join());
    } else {
      longPoll = response;
      transcript.accept(request, "waits");
    }
  }

  private String keep(PopRequest pop, PopResult result) {
    var messages = new ArrayList<>(Received.of(result, stored -> stored, Timeline.STEADY));
    if (ignoresOrder) {
      messages.sort(Comparator.comparing(Received::partition));
    }
    if (!messages.isEmpty() && !pop.autoAck()) {
      batches.add(new Batch(pop, messages));
    }
    return describe(messages);
  }

  private static String describe(List<Received> messages) {
    return messages.stream()
        .map(one ->
            "%s%d %s #%d"
                .formatted(
                    one.partition(),
                    one.handle().offset(),
                    one.frame().transactionId().text(),
                    one.deliveries()))
        .toList()
        .toString();
  }

  /** A consumer acts on one of the last batches, perhaps late or for a second time. */
  private void report() {
    if (batches.isEmpty()) {
      return;
    }
    var batch =
        pickByIndex("batch", batches.subList(Math.max(0, batches.size() - 2), batches.size()));
    var some =
        choices.either("all") ? batch.messages : List.of(pickByIndex("message", batch.messages));
    if (SQS_QUEUES.contains(String.valueOf(batch.pop.queue()))) {
      reportToSqs(batch, some);
      return;
    }
    var group = batch.pop.group();
    var other = choices.pick("other", List.of(AckStatus.values()));
    var status = choices.pick("status", List.of(AckStatus.COMPLETED, AckStatus.FAILED, other));
    boolean namesOffset = choices.either("namesOffset");
    boolean perMessage = choices.either("retriesPerMessage");
    int retryDelayMs = choices.pick("ackRetryDelay", List.of(-1, -1, -1, 0, 7_000));
    var items =
        some.stream()
            .map(one ->
                new AckItem(
                    one.frame().transactionId(),
                    one.handle().partitionId().toString(),
                    status,
                    batch.leaseId().toString(),
                    reportsErrors ? "error" : null,
                    perMessage,
                    namesOffset ? one.handle().offset() : -1,
                    retryDelayMs,
                    null))
            .toList();
    var subject = " " + group + " " + status + describe(some);
    switch (choices.below("case", 7)) {
      case 0 ->
          call(
              "renew" + subject,
              () ->
                  EngineResults.await(engine().startExtend(TENANT, batch.leaseId().toString(), 8)));
      case 1, 2 -> {
        var acks =
            items.stream().<Transactions.Operation>map(item -> new Transactions.Ack(group, item));
        var request = new Transactions.Request(TENANT, acks.toList(), List.of(), QueueCaps.NONE);
        call(
            "transaction" + subject,
            () ->
                WriterCalls.joined(
                    new TransactionCalls(engine().calls()).submit(request, List.of())));
      }
      default ->
          call(
              "ack" + subject,
              () -> EngineResults.await(engine().startAck(TENANT, Grants.ALL, group, items)));
    }
  }

  private void manage() {
    var groups = new GroupCalls(engine().calls());
    var key =
        new GroupCommands.CursorKey(
            TENANT,
            choices.pick("group", GROUPS),
            choices.pick("queue", QUEUES),
            choices.pick("partition", PARTITIONS));
    switch (choices.below("case", 12)) {
      case 0, 1 -> call("seek " + key, () -> groups.seek(key, null, PlanHeaders.NO_LIMIT));
      case 2 -> call("end lease " + key, () -> groups.endLease(key, null));
      case 3 ->
          call(
              "dead-letter " + key,
              () -> groups.deadLetter(key, choices.below("offset", 3), "by hand"));
      case 4 ->
          call(
              "delete " + key,
              () ->
                  groups.delete(
                      TENANT, key.group(), key.queue(), choices.either("deleteMetadata")));
      case 5, 6 ->
          call(
              "purge " + key,
              () -> new QueueCalls(engine().calls()).purge(TENANT, key.queue(), key.partition()));
      case 7 -> call("delete queue", () -> engine().deleteQueue(TENANT, QUEUES.getLast()));
      default -> configure(key.queue(), DrawnOptions.draw(choices));
    }
  }

  void list() {
    transcript.accept("last long poll", longPoll.getNow(null));
    if (ignoresOrder) {
      listInPages();
      return;
    }
    engine()
        .queues(TENANT)
        .forEach(queue -> call("queue", () -> engine().queue(TENANT, queue.name(), null)));
    new GroupCalls(engine().calls())
        .list(TENANT, null)
        .flatMap(List::stream)
        .forEach(group -> transcript.accept("group", group));
  }

  private void createSqsQueue(String name) {
    boolean isFifo = SqsCommands.isFifo(name);
    var options = Json.object().put("delivery", isFifo ? "ordered" : "shared");
    var redrive = isFifo ? new SqsOptions.Redrive(SQS_QUEUES.getFirst(), 2) : null;
    var change = new Change(options, SqsOptions.NONE.withAttributes(Map.of(), redrive, 0));
    call("create " + name, () -> sqs().create(TENANT, name, change, PlanHeaders.NO_LIMIT));
  }

  private SqsQueue sqsQueue(String name) {
    return EngineResults.await(sqs().find(TENANT, name)).orElseThrow();
  }

  private void send() {
    var queue = sqsQueue(choices.pick("queue", SQS_QUEUES));
    var item = item(queue.name(), queue.isFifo() ? 0 : choices.pick("delay", List.of(0, 0, 9)));
    var send = new SqsCommands.Send(item, queue.isFifo() ? item.payload().text() : null, null);
    call(
        "send " + queue.name() + " " + item.partition(),
        () ->
            EngineResults.await(
                sqs().send(queue, List.of(send), PlanHeaders.NO_LIMIT, QueueCaps.NONE)));
  }

  private void receive() {
    var queue = sqsQueue(choices.pick("queue", SQS_QUEUES));
    var limits =
        new MessageLimits(
            PlanHeaders.NO_LIMIT,
            choices.pick("visibility", List.of(0, 2, 30)),
            false,
            MessageLimits.Redrive.ofPolicy(queue.name(), queue.sqs()));
    start(
        PopRequest.ofMessages(
            TENANT, queue.name(), ignoresOrder ? 100 : upTo("batch", 3), 0, null, CALLER, limits));
  }

  private void reportToSqs(Batch batch, List<Received> some) {
    var queue = sqsQueue(batch.pop.queue());
    var handles = some.stream().map(Received::handle).toList();
    switch (choices.below("case", 3)) {
      case 0 ->
          call(
              "delete " + describe(some),
              () -> EngineResults.await(sqs().complete(queue, handles)));
      case 1 -> {
        var changes =
            handles.stream()
                .map(one ->
                    new Received.VisibilityChange(one, choices.pick("visibility", List.of(0, 10))))
                .toList();
        call(
            "change visibility " + describe(some),
            () -> EngineResults.await(sqs().hide(queue, changes, 600)));
      }
      default -> {
        try (var share = engine().shares().responses.open(TENANT)) {
          var repeated = EngineResults.await(sqs().repeat(queue, batch.leaseId(), 5, 300, share));
          // SQS promises no order between message groups.
          var messages =
              Received.of(repeated.result(), stored -> stored, Timeline.STEADY).stream()
                  .sorted(Comparator.comparing(Received::partition));
          transcript.accept("repeat receive", describe(messages.toList()) + repeated.leaseIdFree());
        }
      }
    }
  }

  private OwnerEngine engine() {
    return simulation.engine();
  }

  private SqsCalls sqs() {
    return new SqsCalls(engine().calls());
  }

  private <T> T pickByIndex(String name, List<T> values) {
    return values.get(choices.below(name, values.size()));
  }

  private int upTo(String name, int max) {
    return choices.pick(name, IntStream.rangeClosed(1, max).boxed().toList());
  }
}
