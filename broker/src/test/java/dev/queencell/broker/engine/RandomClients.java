package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.EngineFixture.Got;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The producers and consumers of one tenant's queue in a {@link RandomHistory}. Their requests
 * overlap, and the {@link DeliveryModel} of each group and partition checks every response.
 */
final class RandomClients {
  private static final String QUEUE = "jobs";
  private static final List<String> GROUPS = List.of(PopRequest.QUEUE_MODE, "audit");

  /** Pops only its own partition, by name, and from before that exists. */
  private static final String DEVICE = "device";

  private static final int LEASE_SECONDS = 5;
  private static final long LEASE_MS = LEASE_SECONDS * 1_000L;

  /** In place of a mode: the first pop of each group chooses its own. */
  static final String MIXED = "mixed";

  /** Like {@link #MIXED}, until declarations change the mode of all groups. */
  static final String CHANGING = "changing";

  /**
   * The messages of one partition that a consumer has leased.
   *
   * @param mode that of the partition: "span", "shared" or "ordered"
   */
  private record Batch(String group, DeliveryModel accounting, String mode, List<Got> messages) {
    Batch with(List<Got> others) {
      return new Batch(group, accounting, mode, others);
    }
  }

  private final RandomHistory history;
  private final RandomGenerator random;
  private final UUID tenant;
  private final String delivery;
  private final List<String> partitions;

  /** The tenant's bound of open messages. */
  private final int openMax;

  /** The partition of the group {@link #DEVICE}; null for a history without that group. */
  private final String devicePartition;

  private boolean hasRetention;

  /** The mode that each group must have by now. */
  private final Map<String, String> modes = new LinkedHashMap<>();

  private final boolean isUndeclared;

  private boolean isChanging;

  private final Map<String, DeliveryModel> ledgers = new HashMap<>();

  /** By partition: the texts whose push was confirmed. */
  private final Map<String, Set<String>> stored = new LinkedHashMap<>();

  private final List<PushItem> pushed = new ArrayList<>();
  private final List<PopTicket> openPops = new ArrayList<>();
  private final List<Batch> batches = new ArrayList<>();

  RandomClients(RandomHistory history, RandomGenerator random, UUID tenant, String delivery) {
    this.history = history;
    this.random = random;
    this.tenant = tenant;
    this.delivery = delivery;
    isUndeclared = delivery.equals(MIXED) || delivery.equals(CHANGING);
    boolean hasJobs = delivery.equals("jobs") || isUndeclared;
    this.partitions = List.of(hasJobs ? "Default" : "p", "q");
    this.openMax = pick(List.of(PlanHeaders.NO_LIMIT, PlanHeaders.NO_LIMIT, 6));
    Stream.concat(GROUPS.stream(), Stream.of(DEVICE))
        .forEach(
            group -> modes.put(group, isUndeclared ? pick(List.of("span", "jobs")) : delivery));
    var promises = configure();
    for (var partition : partitions) {
      stored.put(partition, new LinkedHashSet<>());
      GROUPS.forEach(group -> ledgers.put(group + partition, new DeliveryModel(promises)));
    }
    // Retention keeps a message only for the groups that exist.
    GROUPS.forEach(group -> pop(group, null, 1, 0));
    devicePartition = random.nextBoolean() ? pick(partitions) : null;
    if (devicePartition != null) {
      ledgers.put(DEVICE + devicePartition, new DeliveryModel(promises));
      pop(DEVICE, devicePartition, 1, 0);
    }
  }

  private DeliveryModel.Promises configure() {
    var options =
        Json.object()
            .put("leaseTime", LEASE_SECONDS)
            .put("retryLimit", 1_000)
            .put("dedupWindowSeconds", 604_800)
            .put("retryDelay", pick(List.of(0, 0, 700, 5_500)))
            .put("delayedProcessing", pick(List.of(0, 0, 0, 1)));
    hasRetention = random.nextBoolean();
    if (hasRetention) {
      options.put("retentionEnabled", true).put("completedRetentionSeconds", 3);
    }
    var promises = new DeliveryModel.Promises(0, 0, 0);
    if (!delivery.equals("span") && !isUndeclared) {
      int rateSeconds = 1 + random.nextInt(3);
      promises =
          new DeliveryModel.Promises(
              pick(List.of(0, 1, 3)), pick(List.of(0, 2, 5)), rateSeconds * 1_000L);
      options
          .put("delivery", delivery)
          .put("partitionConcurrency", promises.concurrency())
          .put("partitionRate", promises.rate())
          .put("partitionRateSeconds", rateSeconds);
    }
    history.engine().configure(tenant, QUEUE, null, null, options, false);
    return promises;
  }

  /** Asks for some mode, in half of the cases after the consumers have finished what they can. */
  void changeMode() {
    if (random.nextBoolean()) {
      completeBatches();
      drain();
    }
    var wanted = pick(List.of("span", "jobs", "shared", "ordered"));
    var options = Json.object().put("delivery", wanted);
    isChanging = true;
    try {
      history.engine().configure(tenant, QUEUE, null, null, options, false);
      GROUPS.forEach(group -> history.note("changed from " + modes.get(group) + " to " + wanted));
      modes.replaceAll((_, _) -> wanted);
    } catch (OptionRefusedException refusal) {
      assertTrue(refusal.isQueueInUse(), refusal.getMessage());
    }
    isChanging = false;
  }

  /** Pushes new messages, and now and then an earlier one again. */
  void push() {
    push(newItems());
  }

  /** Pushes the last message again, as a client does after a timeout. */
  void repeatPush() {
    push(List.of(pushed.getLast()));
  }

  private List<PushItem> newItems() {
    var items = new ArrayList<PushItem>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      if (pushed.isEmpty() || random.nextInt(8) > 0) {
        var partition = pick(partitions);
        var text = prefix(partition) + pushed.size();
        int delaySeconds = drawDelaySeconds();
        var payload = Slice.utf8('"' + text + '"');
        pushed.add(
            new PushItem(
                QUEUE, partition, Slice.utf8(text), null, payload, null, delaySeconds, null));
        items.add(pushed.getLast());
      } else {
        items.add(pick(pushed));
      }
    }
    return items;
  }

  /** A job that waits over 5 s is deferred, which must work across modes and their changes. */
  private int drawDelaySeconds() {
    if (isUndeclared) {
      return random.nextInt(5) == 0 ? pick(List.of(2, 6, 20)) : 0;
    }
    return random.nextInt(12) == 0 ? pick(List.of(2, 6)) : 0;
  }

  private void push(List<PushItem> items) {
    history.call(
        () -> history.engine().startPush(tenant, items, QueueCaps.NONE),
        outcomes -> {
          for (int i = 0; i < items.size(); i++) {
            var item = items.get(i);
            var status = outcomes.get(i).status();
            history.note(item.transactionId().text() + " " + status);
            if (status != PushOutcome.Status.FAILED) {
              stored.get(item.partition()).add(item.transactionId().text());
            }
          }
        });
  }

  private String prefix(String partition) {
    return tenant.getLeastSignificantBits() + partition;
  }

  /** Pops from the queue or from one partition, with or without a wait. */
  void pop() {
    boolean isDevice = devicePartition != null && random.nextInt(5) == 0;
    var partition = random.nextInt(3) == 0 ? pick(partitions) : null;
    pop(
        isDevice ? DEVICE : pick(GROUPS),
        isDevice ? devicePartition : partition,
        1 + random.nextInt(4),
        pick(List.of(0, 0, 3_000)));
  }

  private void pop(String group, String partition, int batch, long waitMs) {
    int width = 1 + random.nextInt(2);
    var request =
        PopRequests.plain(
            tenant, QUEUE, partition, null, null, group, batch, width, false, waitMs, 0, false,
            null);
    var chosen = modes.get(group).equals("jobs") ? PopRequests.choosingJobs(request) : request;
    var named = PopRequests.withDrawnLeaseId(chosen, random);
    var ticket = history.engine().pop(PopRequests.withOpenMax(named, openMax));
    openPops.add(ticket);
    history.call(
        ticket::result,
        result -> {
          openPops.remove(ticket);
          received(ticket, group, result);
        });
  }

  private void received(PopTicket ticket, String group, PopResult result) {
    var byPartition = new LinkedHashMap<String, List<Got>>();
    for (var claim : result.claims()) {
      var got = EngineFixture.read(new PopResult(result.leaseId(), List.of(claim)));
      got.forEach(message ->
          assertTrue(message.text().startsWith(prefix(claim.partition())), message.text()));
      byPartition.computeIfAbsent(claim.partition(), _ -> new ArrayList<>()).addAll(got);
    }
    boolean undelivered = history.hasFaults() && random.nextInt(15) == 0;
    byPartition.forEach((partition, got) -> {
      history.note(group + " " + got);
      var accounting = ledgers.get(group + partition);
      var modeThere = modeIn(group, partition, result.claims().getFirst().delivery().toString());
      accounting.delivered(got, !modeThere.equals("shared"), history.lastCommitMs(), LEASE_MS);
      if (undelivered) {
        got.forEach(accounting::givenBack);
      } else {
        batches.add(new Batch(group, accounting, modeThere, got));
      }
    });
    if (undelivered) {
      ticket.cancel();
    }
  }

  /** A pop may be served in the very commit of a change, so there its response tells the mode. */
  private String modeIn(String group, String partition, String ofGroup) {
    var mode = modes.get(group);
    assertTrue(ofGroup.equals(mode) || isChanging, "delivered as " + ofGroup + ", not " + mode);
    if (ofGroup.equals("jobs")) {
      return partition.equals("Default") ? "shared" : "ordered";
    }
    return ofGroup;
  }

  /** A consumer disconnects before its pop's response. */
  void leave() {
    if (!openPops.isEmpty()) {
      var ticket = openPops.remove(random.nextInt(openPops.size()));
      history.abandon(ticket.result());
      ticket.cancel();
    }
  }

  /** A consumer reports on some of its messages; on a shared queue in any order. */
  void ack() {
    if (!batches.isEmpty()) {
      var batch = batches.remove(random.nextInt(batches.size()));
      var messages = new ArrayList<>(batch.messages());
      if (batch.mode().equals("shared")) {
        Collections.shuffle(messages, random);
      }
      var others =
          List.of(
              AckStatus.FAILED,
              AckStatus.RETRY,
              AckStatus.DLQ,
              AckStatus.GIVE_BACK,
              AckStatus.POSTPONE);
      var last = random.nextInt(3) == 0 ? pick(others) : AckStatus.COMPLETED;
      ack(batch.with(messages), 1 + random.nextInt(messages.size()), last);
    }
  }

  /** Completes the first messages of a batch; the last of them gets a status of its own. */
  private void ack(Batch batch, int count, AckStatus last) {
    var sent = batch.messages().subList(0, count);
    var rest = batch.messages().subList(count, batch.messages().size());
    var accounting = batch.accounting();
    boolean endsSpan = last != AckStatus.COMPLETED && batch.mode().equals("span");
    var ending =
        last == AckStatus.COMPLETED || last == AckStatus.DLQ ? sent : sent.subList(0, count - 1);
    var items = new ArrayList<AckItem>();
    var form = AckForm.draw(random, 6_000);
    for (var got : sent) {
      items.add(
          form.item(got, items.size() == count - 1 ? last : AckStatus.COMPLETED, got.leaseId()));
    }
    (endsSpan ? batch.messages() : sent).forEach(accounting::letGo);
    ending.forEach(accounting::completing);
    if (last == AckStatus.GIVE_BACK) {
      accounting.givenBack(sent.getLast());
    }
    var stale = sent.stream().filter(accounting::isSuperseded).toList();
    history.call(
        () -> history.engine().startAck(tenant, Grants.ALL, batch.group(), items),
        outcomes -> {
          history.note(outcomes.toString());
          for (var got : stale) {
            var outcome = outcomes.get(sent.indexOf(got));
            assertFalse(outcome.success() && !outcome.noop(), "acknowledged by an ended lease");
          }
          for (int i = 0; i < ending.size(); i++) {
            if (!AckOutcome.FLUSH_FAILED.equals(outcomes.get(i).error())) {
              accounting.completed(ending.get(i), outcomes.get(i).success());
            }
          }
          if (!rest.isEmpty() && !endsSpan && outcomes.stream().allMatch(AckOutcome::success)) {
            batches.add(batch.with(rest));
          }
        });
  }

  /** A consumer renews its lease, which must work for as long as the lease runs. */
  void renew() {
    if (batches.isEmpty()) {
      return;
    }
    var batch = pick(batches);
    var first = batch.messages().getFirst();
    long askedMs = history.nowMs();
    int renewed =
        EngineResults.await(history.engine().startExtend(tenant, first.leaseId(), LEASE_SECONDS))
            .renewed();
    assertFalse(
        renewed == 0 && batch.accounting().holds(first, history.nowMs()),
        "a running lease was lost");
    batch.messages().forEach(got -> batch.accounting().renewed(got, askedMs, LEASE_MS));
  }

  /** Pops and completes all available messages, with an engine that responds at once. */
  void drain() {
    batches.clear();
    GROUPS.forEach(group -> drain(group, null));
    if (devicePartition != null) {
      drain(DEVICE, devicePartition);
    }
  }

  private void drain(String group, String partition) {
    for (pop(group, partition, 100, 0); !batches.isEmpty(); pop(group, partition, 100, 0)) {
      completeBatches();
    }
  }

  private void completeBatches() {
    while (!batches.isEmpty()) {
      var batch = batches.removeLast();
      ack(batch, batch.messages().size(), AckStatus.COMPLETED);
    }
  }

  /** Messages that some group has not completed, by the engine's own count. */
  long pending() {
    return Stream.concat(GROUPS.stream(), Stream.of((String) null))
        .mapToLong(group -> history.engine().queue(tenant, QUEUE, group).orElseThrow().pending())
        .sum();
  }

  /** Every confirmed push has reached every group that reads its partition. */
  void checkDrained() {
    assertEquals(0, pending(), "left in the queue");
    stored.forEach((partition, texts) ->
        GROUPS.forEach(group -> ledgers.get(group + partition).checkDrained(texts)));
    if (devicePartition != null) {
      ledgers.get(DEVICE + devicePartition).checkDrained(stored.get(devicePartition));
    }
  }

  /** The messages that retention has yet to remove, once no group is owed any. */
  long awaitingRetention() {
    return hasRetention ? history.engine().queue(tenant, QUEUE, null).orElseThrow().retained() : 0;
  }

  /** The broker has died, and the open pops with it. */
  void disconnected() {
    openPops.clear();
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
