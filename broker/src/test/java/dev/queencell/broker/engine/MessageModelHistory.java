package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.EngineFixture.Got;
import dev.queencell.broker.features.browse.SimulatedJobs;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Applies random steps, one at a time, to a simulated {@code shared} or {@code ordered} queue and
 * its {@link MessageModel}; both must give the same result for each. A history of {@code jobs} uses
 * either kind of partition, and also changes the mode. In a {@code mixed} one the queue has no
 * mode: the model's group chooses {@code jobs}, and a group of spans reads beside it.
 *
 * <p>Leases and delays are multiples of 100 ms, and each wait is 1 ms more than such a multiple. So
 * no step falls on a deadline, which the engine counts in microseconds.
 */
final class MessageModelHistory {
  private static final String QUEUE = "jobs";
  private static final String GROUP = PopRequest.QUEUE_MODE;
  private static final String OF_SPANS = "log";
  private static final int STEPS = 100;
  private static final List<AckStatus> STATUSES =
      List.of(
          AckStatus.COMPLETED,
          AckStatus.COMPLETED,
          AckStatus.FAILED,
          AckStatus.FAILED,
          AckStatus.GIVE_BACK,
          AckStatus.POSTPONE,
          AckStatus.RETRY,
          AckStatus.DLQ);

  private final EngineFixture cell;
  private final SplittableRandom random;
  private final String partition;
  private final boolean changesMode;
  private final boolean isMixed;

  /** The texts that the group of spans has yet to get, with their due times. */
  private final SequencedMap<String, Long> owedToSpans = new LinkedHashMap<>();

  private String delivery;
  private final MessageModel model;
  private final FailingCommits commits;
  private final List<Got> delivered = new ArrayList<>();
  private final List<String> steps = new ArrayList<>();
  private MessageModel.Options options;
  private long nowMs;
  private int pushed;

  MessageModelHistory(EngineFixture cell, long seed, String delivery) {
    this.cell = cell;
    this.random = new SplittableRandom(seed);
    this.isMixed = delivery.equals(RandomClients.MIXED);
    this.delivery = isMixed ? "jobs" : delivery;
    this.changesMode = delivery.equals("jobs");
    this.partition = (changesMode || isMixed) && random.nextBoolean() ? "Default" : "p";
    this.model = new MessageModel(keepsOrder());
    this.commits = new FailingCommits(cell.simulation, random, this::reloaded);
  }

  private boolean keepsOrder() {
    return delivery.equals("jobs") ? !partition.equals("Default") : delivery.equals("ordered");
  }

  /** A reload takes time. Without any, the next term's clock would begin below stored deadlines. */
  private void reloaded() {
    steps.add("reload");
    passAMillisecond();
  }

  private void passAMillisecond() {
    cell.simulation.clock().advance(1_000_000);
    nowMs++;
  }

  /** Returns the steps with their responses. */
  List<String> run() {
    return run(() -> {});
  }

  /** The same, and compares each job's state with the model after every step and a disturbance. */
  List<String> runWithJobStates(Runnable disturbance) {
    var jobs = new SimulatedJobs(cell.simulation);
    return run(() -> {
      disturbance.run();
      model
          .states(nowMs)
          .forEach((id, state) ->
              expect(
                  id + " " + state,
                  id
                      + " "
                      + jobs.state(
                          TENANT,
                          QUEUE,
                          partition,
                          id,
                          isMixed && !state.startsWith("dead") ? GROUP : null)));
      // Each commit takes a microsecond of broker time. Lookups that load the tenant make
      // hundreds, which would put a later deadline behind the model's.
      passAMillisecond();
    });
  }

  private List<String> run(Runnable afterStep) {
    cell.neighbour.push(QUEUE, partition);
    configure();
    if (isMixed) {
      popSpan();
      pop(PopRequests.choosingJobs(EngineFixture.request(QUEUE, null, GROUP, 1)));
    }
    push();
    for (int i = 0; i < STEPS; i++) {
      step(random.nextInt(100));
      if (changesMode && !delivered.isEmpty() && random.nextInt(10) == 0) {
        commits.endStep();
        changeMode();
      }
      commits.endStep();
      if (isMixed && random.nextInt(4) == 0) {
        popSpan();
      }
      var view = cell.engine.queue(TENANT, QUEUE, GROUP).orElseThrow();
      expect(List.of(model.pending(), model.leased()), List.of(view.pending(), view.processing()));
      afterStep.run();
    }
    var letters = cell.simulation.storage.deadLetters().stream();
    expect(
        model.deadLetters.stream().sorted().toList(),
        letters.map(row -> new String(row.transactionId(), UTF_8)).sorted().toList());
    return steps;
  }

  /** The group of spans gets the messages in order, up to the first one that is not due. */
  private void popSpan() {
    var request =
        PopRequests.plain(
            TENANT, QUEUE, null, null, null, OF_SPANS, 99, 1, true, 0, 0, false, null);
    steps.add("pop spans");
    Stream.generate(() -> EngineFixture.got(cell.engine.pop(request).result().join()))
        .takeWhile(span -> !span.isEmpty())
        .flatMap(List::stream)
        .forEach(got -> {
          var next = owedToSpans.pollFirstEntry();
          expect(List.of(next.getKey(), true), List.of(got.text(), next.getValue() <= nowMs));
        });
    expect(true, owedToSpans.isEmpty() || owedToSpans.firstEntry().getValue() >= nowMs);
  }

  private void step(int percent) {
    if (percent < 18) {
      push();
    } else if (percent < 45) {
      pop();
    } else if (percent < 75) {
      ack();
    } else if (percent < 88) {
      pass();
    } else if (percent < 92) {
      renew();
    } else if (percent < 96) {
      configure();
    } else if (percent < 97) {
      steps.add("seek");
      expect(1, cell.seek(GROUP, QUEUE, partition, null));
      model.seekToEnd();
    } else if (percent < 99) {
      steps.add("restart");
      cell.restart();
    } else {
      steps.add("cut");
      cell.simulation.loseDatabase(Duration.ZERO);
    }
  }

  private void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) {
      steps.forEach(System.out::println);
      assertEquals(expected, actual, steps.getLast());
    }
  }

  private void configure() {
    int delayMs = 300 * random.nextInt(3);
    int delayMaxMs = delayMs > 0 && random.nextBoolean() ? 1_500 : 0;
    options =
        new MessageModel.Options(
            isMixed ? 0 : random.nextInt(2) * random.nextInt(5),
            random.nextInt(4),
            random.nextBoolean(),
            delayMs,
            delayMaxMs);
    steps.add(options.toString());
    var json =
        Json.object()
            .put("delivery", isMixed ? null : delivery)
            .put("partitionConcurrency", options.concurrency())
            .put("retryLimit", options.retryLimit())
            .put("retryLimitCounts", options.countsDeliveries() ? "deliveries" : "failures")
            .put("retryDelay", delayMs)
            .put("retryDelayMax", delayMaxMs);
    cell.engine.configure(TENANT, QUEUE, null, null, json, false);
  }

  /** Once the group has read the queue, order begins only where that is drained. */
  private void changeMode() {
    var others = Stream.of("jobs", "shared", "ordered").filter(mode -> !mode.equals(delivery));
    var wanted = others.toList().get(random.nextInt(2));
    boolean dropsOrder =
        wanted.equals("shared") || (wanted.equals("jobs") && delivery.equals("ordered"));
    steps.add("change to " + wanted);
    try {
      var json = Json.object().put("delivery", wanted);
      cell.engine.configure(TENANT, QUEUE, null, null, json, false);
      delivery = wanted;
      model.ordered = keepsOrder();
    } catch (OptionRefusedException refusal) {
      expect(true, refusal.isQueueInUse());
    }
    expect(dropsOrder || model.pending() == 0, delivery.equals(wanted));
  }

  private void push() {
    var items = new ArrayList<PushItem>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      var text = "t" + pushed++;
      int delaySeconds = random.nextInt(8) == 0 ? 2 : 0;
      steps.add("push " + text + " with a delay of " + delaySeconds);
      items.add(
          new PushItem(
              QUEUE,
              partition,
              Slice.utf8(text),
              null,
              Slice.utf8('"' + text + '"'),
              null,
              delaySeconds,
              null));
      model.push(text, nowMs + 1_000L * delaySeconds);
      owedToSpans.put(text, nowMs + 1_000L * delaySeconds);
    }
    commits
        .response(() -> cell.engine.startPush(TENANT, items, QueueCaps.NONE))
        .forEach(outcome -> expect(PushOutcome.Status.QUEUED, outcome.status()));
  }

  private void pop() {
    int batch = 1 + random.nextInt(4);
    int seconds = 1 + random.nextInt(4);
    boolean autoAck = random.nextInt(8) == 0;
    var named = random.nextBoolean() ? partition : null;
    var request =
        PopRequests.plain(
            TENANT, QUEUE, named, null, null, GROUP, batch, 1, autoAck, 0, seconds, false, null);
    pop(PopRequests.withDrawnLeaseId(request, random));
  }

  private void pop(PopRequest request) {
    int batch = request.batch().messages();
    int seconds = request.lease().seconds();
    boolean autoAck = request.autoAck();
    var tickets = new ArrayList<PopTicket>();
    var got =
        EngineFixture.got(
            commits.response(() -> {
              tickets.add(cell.engine.pop(request));
              return tickets.getLast().result();
            }));
    steps.add("pop %d for %d s, autoAck %b: %s".formatted(batch, seconds, autoAck, got));
    var offer = model.offer(batch, autoAck, options, nowMs, got.stream().map(Got::text).toList());
    expect(
        offer.stream().map(message -> message.text + " #" + (message.deliveries + 1)).toList(),
        got.stream().map(message -> message.text() + " #" + message.attempt()).toList());
    expect(
        offer.stream().map(one -> !autoAck && one.failures >= options.retryLimit()).toList(),
        got.stream().map(Got::lastAttempt).toList());
    var lease = autoAck || got.isEmpty() ? null : got.getFirst().leaseId();
    model.deliver(offer, lease, nowMs + 1_000L * seconds);
    if (lease != null && random.nextInt(8) == 0) {
      steps.add("give back");
      tickets.getLast().cancel();
      model.giveBack(lease);
    } else if (lease != null && request.lease().id() != null && random.nextInt(6) == 0) {
      steps.add("the response is lost, and the pop is repeated");
      model.giveBack(lease);
      pop(request);
    } else if (lease != null) {
      delivered.addAll(got);
    }
  }

  /** One of the last deliveries, which may have been acknowledged or have expired since. */
  private Got recent() {
    return delivered.get(delivered.size() - 1 - random.nextInt(Math.min(6, delivered.size())));
  }

  private void ack() {
    if (delivered.isEmpty()) {
      return;
    }
    var items = drawAcks();
    var expected = items.stream().map(model::judge).toList();
    var sent = new ArrayList<>(items);
    Collections.shuffle(sent, random);
    steps.add("ack " + sent.stream().map(MessageModelHistory::describe).toList());
    if (!items.getFirst().leaseId().isEmpty() && random.nextInt(6) == 0) {
      boolean allHeld = expected.stream().allMatch("ok"::equals);
      expect(allHeld, transact(sent));
      model.ack(allHeld ? items : List.of(), options, nowMs);
      return;
    }
    var outcomes = commits.response(() -> cell.engine.startAck(TENANT, Grants.ALL, GROUP, sent));
    steps.add(outcomes.toString());
    expect(
        expected,
        items.stream()
            .map(item -> outcomes.get(sent.indexOf(item)))
            .map(outcome -> outcome.success() ? outcome.noop() ? "noop" : "ok" : outcome.error())
            .toList());
    model.ack(items, options, nowMs);
  }

  /** Acknowledgements of one recent delivery, or of its whole pop, in offset order. */
  private List<AckItem> drawAcks() {
    var one = recent();
    var lease = random.nextInt(6) == 0 ? "" : one.leaseId();
    var messages =
        lease.isEmpty() || random.nextBoolean()
            ? List.of(one)
            : delivered.stream().filter(got -> got.leaseId().equals(lease)).toList();
    // From 5 s on a message is deferred, and may be overtaken; the model keeps the offset order.
    var form = AckForm.draw(random, 4_000);
    var ofAll = random.nextBoolean() ? drawStatus() : null;
    return messages.stream()
        .map(got -> form.item(got, ofAll == null ? drawStatus() : ofAll, lease))
        .toList();
  }

  private AckStatus drawStatus() {
    return STATUSES.get(random.nextInt(STATUSES.size()));
  }

  private static String describe(AckItem item) {
    return item.transactionId().text() + " " + item.toString().replaceFirst(".*status=", "[");
  }

  /** Acknowledges in a transaction, and returns whether that has committed. */
  private boolean transact(List<AckItem> items) {
    var acks =
        items.stream().<Transactions.Operation>map(item -> new Transactions.Ack(GROUP, item));
    var request = new Transactions.Request(TENANT, acks.toList(), List.of(), QueueCaps.NONE);
    var outcome =
        WriterCalls.joined(new TransactionCalls(cell.engine.calls()).submit(request, List.of()));
    steps.add("in a transaction: " + outcome);
    return outcome.reason() == null;
  }

  private void renew() {
    if (!delivered.isEmpty()) {
      var lease = recent().leaseId();
      steps.add("renew " + lease);
      expect(
          model.renew(lease, nowMs + 3_000),
          EngineResults.await(cell.engine.startExtend(TENANT, lease, 3)).renewed());
    }
  }

  private void pass() {
    // A long wait offloads the returned messages.
    long millis = 100L * random.nextInt(random.nextInt(3) == 0 ? 100 : 20) + 1;
    cell.pass(millis);
    nowMs += millis;
    steps.add("at " + nowMs);
    model.expire(options, nowMs);
  }
}
