package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.EngineFixture.Got;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.features.browse.SimulatedJobs;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.Simulation;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Applies random steps of every kind, one at a time, to the engine and the {@link ReferenceModel};
 * both must give the same result for each. In a simulation, commits also fail and time passes.
 */
final class ModelHistory {
  /** So small that deliveries are read back from the storage again and again. */
  static final long CACHE_BYTES = 1_000;

  private static final int LEASE_SECONDS = 300;
  private static final String[] PARTITIONS = {"p", "q", "r"};
  private static final String[] GROUPS = {PopRequest.QUEUE_MODE, "readers"};

  private static final List<AckStatus> NOT_COMPLETED =
      List.of(
          AckStatus.GIVE_BACK,
          AckStatus.POSTPONE,
          AckStatus.RETRY,
          AckStatus.FAILED,
          AckStatus.DLQ);

  /** The kinds of random step, each with its weights in a simulation and on PostgreSQL. */
  private enum Step {
    PUSH(22, 22),
    POP(20, 18),
    TAKE(4, 4),
    GIVE_BACK(4, 4),
    ACK(22, 24),
    RIDE(6, 16),
    RENEW(2, 2),
    SEEK(2, 3),
    CONFIGURE(3, 2),
    RETAIN(1, 1),
    RESTART(1, 1),
    UNLOAD(4, 4),
    CUT(1, 1),
    FIRE(0, 2),
    WAIT(10, 0),
    JUMP(2, 0);

    private final int simulated;
    private final int onPostgres;

    Step(int simulated, int onPostgres) {
      this.simulated = simulated;
      this.onPostgres = onPostgres;
    }
  }

  private final EngineFixture cell;

  /** Null on PostgreSQL. */
  private final Simulation simulation;

  private final String queue;
  private final Random random;
  private final Map<String, List<Got>> held = new HashMap<>();
  private final ReferenceModel model = new ReferenceModel();
  private final StateModel state;
  private final FailingCommits commits;
  private final List<Object> responses = new ArrayList<>();
  private String partition;
  private String group;
  private int nextId;

  ModelHistory(EngineFixture cell, long seed) {
    this.cell = cell;
    this.simulation = cell.simulation;
    this.queue = "model-" + seed;
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.state = new StateModel(queue);
    this.commits = new FailingCommits(simulation, random, () -> {});
  }

  /** Returns the responses to pushes, pops and acknowledgements. */
  List<Object> run(int steps) throws Exception {
    return run(steps, () -> {});
  }

  /** The same in a simulation, and compares the states of the step's jobs with the model. */
  List<Object> runWithJobStates(int steps) throws Exception {
    var jobs = new SimulatedJobs(simulation);
    return run(
        steps,
        () -> {
          for (var id : model.jobs(partition)) {
            boolean isDead = model.isDead(partition, id);
            assertEquals(
                isDead ? "dead" : model.state(group, partition, id),
                jobs.state(TENANT, queue, partition, id, isDead ? null : group),
                () -> id + " after " + model.describe(group, partition));
          }
        });
  }

  private List<Object> run(int steps, Runnable afterStep) throws Exception {
    var drawn = new ArrayList<Step>();
    for (var step : Step.values()) {
      drawn.addAll(
          Collections.nCopies(simulation == null ? step.onPostgres : step.simulated, step));
    }
    for (var name : PARTITIONS) {
      cell.neighbour.push(queue, name);
    }
    var options = Json.object().put("dedupWindowSeconds", 604_800).put("retryDelay", 0);
    cell.engine.configure(TENANT, queue, null, null, options, false);
    for (int i = 0; i < steps; i++) {
      partition = PARTITIONS[random.nextInt(PARTITIONS.length)];
      group = GROUPS[random.nextInt(GROUPS.length)];
      var step = drawn.get(random.nextInt(drawn.size()));
      if (Long.getLong("queencell.seed") != null) {
        System.out.printf(
            "%s %s %s, after %s%n", step, partition, group, model.describe(group, partition));
      }
      take(step);
      commits.endStep();
      for (var each : GROUPS) {
        assertEquals(model.pending(each), pending(each), step + " of " + each);
      }
      afterStep.run();
    }
    assertEquals(model.deadLetters(), deadLetters());
    return responses;
  }

  private void take(Step step) throws Exception {
    switch (step) {
      case PUSH -> push();
      case POP -> pop();
      case TAKE -> take();
      case GIVE_BACK -> giveBack();
      case ACK -> ack();
      case RIDE -> transact();
      case RENEW -> renew();
      case SEEK -> seek();
      case CONFIGURE -> configure();
      case RETAIN -> retain();
      case RESTART -> cell.restart();
      case UNLOAD -> WriterMemory.unload(cell.engine.calls(), TENANT);
      case CUT -> cut();
      case FIRE -> fire();
      case WAIT -> pass(random.nextInt(20) == 0 ? LEASE_SECONDS * 1_000 : random.nextInt(2_500));
      case JUMP ->
          simulation.jumpWallClock(Duration.ofSeconds(random.nextInt(-3_600, 3_600)), false);
    }
  }

  private void pass(long millis) {
    cell.pass(millis);
    model.pass(millis);
  }

  private long pending(String ofGroup) {
    return cell.engine.queue(TENANT, queue, ofGroup).map(QueueView::pending).orElse(0L);
  }

  private void push() {
    var items = new ArrayList<PushItem>();
    var expected = new ArrayList<Status>();
    for (int i = random.nextInt(4); i >= 0; i--) {
      var where = PARTITIONS[random.nextInt(PARTITIONS.length)];
      // One in eight is a duplicate of some earlier push, often of this very request.
      int id = nextId > 0 && random.nextInt(8) == 0 ? random.nextInt(nextId) : nextId++;
      var text = "t" + id;
      items.add(item(where, text));
      expected.add(model.push(where, text) ? Status.QUEUED : Status.DUPLICATE);
    }
    var outcomes = commits.response(() -> cell.engine.startPush(TENANT, items, QueueCaps.NONE));
    outcomes.forEach(outcome -> responses.add(outcome.messageId()));
    assertEquals(expected, outcomes.stream().map(PushOutcome::status).toList());
  }

  private void transact() {
    var text = "t" + nextId++;
    if (state.transact(cell.engine, random, item(partition, text))) {
      model.push(partition, text);
    }
  }

  private void fire() {
    var text = "t" + nextId++;
    state.fire(cell.engine, partition, text);
    model.push(partition, text);
  }

  private PushItem item(String where, String text) {
    return new PushItem(queue, where, Slice.utf8(text), null, Slice.utf8('"' + text + '"'));
  }

  private PopRequest request(int batch, boolean autoAck, int leaseSeconds) {
    return PopRequests.plain(
        TENANT,
        queue,
        partition,
        null,
        null,
        group,
        batch,
        1,
        autoAck,
        0,
        leaseSeconds,
        false,
        null);
  }

  private List<Got> popped(PopRequest pop) {
    var got = EngineFixture.got(commits.response(() -> cell.engine.pop(pop).result()));
    cell.neighbour.pop(queue, group);
    responses.add(got);
    return got;
  }

  private void pop() {
    int batch = 1 + random.nextInt(5);
    int seconds = simulation != null && random.nextBoolean() ? 1 + random.nextInt(3) : 0;
    var got = popped(PopRequests.withDrawnLeaseId(request(batch, false, seconds), random));
    assertEquals(model.pop(group, partition, batch, false), EngineFixture.texts(got));
    if (!got.isEmpty()) {
      int attempt = model.leased(group, partition, got.size(), got.getFirst().leaseId());
      model.renew(group, partition, seconds == 0 ? LEASE_SECONDS : seconds);
      assertEquals(attempt, got.getFirst().attempt());
      for (int i = 0; i < got.size(); i++) {
        assertEquals(model.isLastAttempt(group, partition, i), got.get(i).lastAttempt());
      }
      held.put(group + partition, got);
    }
  }

  /** A pop that acknowledges what it delivers. */
  private void take() {
    int batch = 1 + random.nextInt(3);
    var got = popped(request(batch, true, 0));
    assertEquals(model.pop(group, partition, batch, true), EngineFixture.texts(got));
    if (!got.isEmpty()) {
      model.taken(group, partition, got.size());
    }
  }

  /** A pop whose consumer disconnected before the response. */
  private void giveBack() throws Exception {
    int batch = 1 + random.nextInt(3);
    var ticket = cell.engine.pop(request(batch, false, 0));
    var got = EngineFixture.got(ticket.result().get(20, TimeUnit.SECONDS));
    assertEquals(model.pop(group, partition, batch, false), EngineFixture.texts(got));
    ticket.cancel();
    if (!got.isEmpty()) {
      model.leased(group, partition, got.size(), got.getFirst().leaseId());
      model.giveBack(group, partition);
    }
  }

  private void renew() {
    var got = held.get(group + partition);
    if (got != null) {
      boolean live = model.isHeld(group, partition, got.getFirst().leaseId());
      var renewed =
          EngineResults.await(cell.engine.startExtend(TENANT, got.getFirst().leaseId(), 90));
      assertEquals(live ? 1 : 0, renewed.renewed());
      if (live) {
        model.renew(group, partition, 90);
      }
    }
  }

  private void seek() {
    // A seek to an instant reads on the thread of its request.
    boolean toEnd = simulation != null || random.nextBoolean();
    assertEquals(
        model.seek(group, partition, toEnd),
        cell.seek(group, queue, partition, toEnd ? null : Instant.EPOCH) == 1);
  }

  /** Nobody holds anything, and all that was stored until now becomes too old and goes. */
  private void retain() {
    held.forEach((where, got) -> {
      // While the lease lives, its last message is not completed.
      var message = got.getLast();
      for (var each : GROUPS) {
        for (var name : PARTITIONS) {
          if (where.equals(each + name) && model.isHeld(each, name, message.leaseId())) {
            var item = EngineFixture.item(message, AckStatus.RETRY, message.leaseId());
            assertTrue(
                EngineResults.await(cell.engine.startAck(TENANT, Grants.ALL, each, List.of(item)))
                    .getFirst()
                    .success());
            model.ack(each, name, List.of(item));
          }
        }
      }
    });
    held.clear();
    var options = Json.object().put("retentionEnabled", true).put("retentionSeconds", 1);
    cell.engine.configure(TENANT, queue, null, null, options, false);
    pass(1_001);
    Await.until(
        "everything is gone",
        () -> cell.engine.queue(TENANT, queue, null).orElseThrow().retained() == 0);
    cell.engine.configure(
        TENANT, queue, null, null, Json.object().put("retentionEnabled", false), false);
    model.retain();
  }

  private void configure() {
    model.retryLimit = random.nextInt(4);
    model.deadLetters = random.nextBoolean();
    model.counts = List.of("", "failures", "deliveries").get(random.nextInt(3));
    var options =
        Json.object()
            .put("retryLimit", model.retryLimit)
            .put("retryLimitCounts", model.counts)
            .put("deadLetterQueue", model.deadLetters)
            .put("dlqAfterMaxRetries", model.deadLetters);
    cell.engine.configure(TENANT, queue, null, null, options, false);
  }

  /** All of the engine's sessions end; it must come back with all that it has confirmed. */
  private void cut() throws SQLException {
    if (simulation != null) {
      simulation.loseDatabase(Duration.ZERO);
      return;
    }
    long takeovers = cell.engine.stats().takeovers();
    try (var connection = cell.database.connect();
        var statement = connection.createStatement()) {
      statement.execute(
          "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
              + " WHERE datname = current_database() AND pid <> pg_backend_pid()");
    }
    Await.until(
        "the engine owns its database again",
        () ->
            cell.engine.stats().takeovers() > takeovers && cell.engine.role() == Engine.Role.OWNER);
  }

  private void ack() {
    var got = held.get(group + partition);
    if (got == null) {
      return;
    }
    boolean leaseless = random.nextInt(6) == 0;
    var lease = leaseless ? "" : got.getFirst().leaseId();
    var items = new ArrayList<AckItem>();
    var drawn = AckForm.draw(random, 6_000);
    // On PostgreSQL a backoff would end by the real clock.
    var form = leaseless || simulation == null ? drawn.withoutRetryDelay() : drawn;
    for (var message : got) {
      if (random.nextInt(4) > 0) {
        var status =
            random.nextInt(4) == 0
                ? NOT_COMPLETED.get(random.nextInt(NOT_COMPLETED.size()))
                : AckStatus.COMPLETED;
        boolean mayWait = simulation != null || status != AckStatus.POSTPONE;
        items.add(form.item(message, mayWait ? status : AckStatus.GIVE_BACK, lease));
      }
    }
    if (random.nextInt(10) == 0) {
      items.add(
          new AckItem(
              Slice.utf8("ghost"),
              got.getFirst().partitionId(),
              AckStatus.COMPLETED,
              lease,
              null,
              false,
              -1,
              -1,
              null));
    }
    if (items.isEmpty()) {
      return;
    }
    var sent = random.nextInt(4) == 0 ? items.reversed() : items;
    var actual =
        commits.response(() -> cell.engine.startAck(TENANT, Grants.ALL, group, sent)).stream()
            .map(o -> o.success() ? o.noop() ? "noop" : "ok" : o.error())
            .toList();
    assertEquals(model.ack(group, partition, sent), actual);
    responses.add(actual);
  }

  private List<String> deadLetters() throws Exception {
    if (simulation != null) {
      var letters = simulation.storage.deadLetters().stream();
      return letters.map(row -> new String(row.transactionId(), UTF_8)).sorted().toList();
    }
    var found = new ArrayList<String>();
    try (var connection = cell.database.connect();
        var query =
            connection.prepareStatement(
                "SELECT convert_from(d.transaction_id, 'UTF8') FROM queen.dead_letters d"
                    + " JOIN queen.queues q ON q.id = d.queue_id WHERE q.name = ?")) {
      query.setString(1, queue);
      try (var row = query.executeQuery()) {
        while (row.next()) {
          found.add(row.getString(1));
        }
      }
    }
    return found.stream().sorted().toList();
  }
}
