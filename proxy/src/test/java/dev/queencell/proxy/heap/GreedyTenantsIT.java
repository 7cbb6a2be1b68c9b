package dev.queencell.proxy.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Route.Billing;
import dev.queencell.broker.storage.TenantTable;
import dev.queencell.platform.Json;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.TenantState;
import dev.queencell.proxy.heap.GreedyCalls.Call;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.RunsAlone;
import dev.queencell.testsupport.TestDatabase;
import dev.queencell.testsupport.TestSeed;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests that {@link GreedyTenant}s, which send random resource-hungry calls, can't exhaust the
 * small heaps of a broker and a proxy. Both exit at their first {@code OutOfMemoryError}. The
 * tenants have every feature and the limits of the plan {@code free}, except for its rates, which
 * would only stretch the run.
 *
 * <p>{@code -Dqueencell.seed=N} repeats the draws, though ids and the order of unread calls differ.
 * {@code -Dqueencell.rounds=N} runs longer; each round brings new tenants, and one more odd value
 * for every field.
 */
@RunsAlone
class GreedyTenantsIT {
  private static final int ROUNDS = Integer.getInteger("queencell.rounds", 1);
  private static final int TENANTS_A_ROUND = 2;

  /** How often a tenant sends a call that stores or takes messages, to fill its plan. */
  private static final int HOARDINGS = 7;

  /** Queues come first, then messages, then leases. */
  private static final List<Billing> HOARDING_ORDER =
      List.of(Billing.CONFIGURE, Billing.PUSH, Billing.TXN, Billing.DELIVERY, Billing.READ);

  /** Odd calls use up leases and delete queues, so their tenant makes new ones this often. */
  private static final int ODD_CALLS_PER_REFILL = 200;

  private static final int DRAWS_MAX = 20;
  private static final int PASSES_MAX = 10;

  /** What a broker's heap varies by whatever its tenants keep: caches, buffers, loaded classes. */
  private static final long NOISE_BYTES = 768 << 10;

  /** The budgets of requests that are under way. */
  private static final List<String> UNDER_WAY =
      List.of(
          "parked_pops",
          "answer_bytes",
          "body_bytes",
          "fetch_wait_bytes",
          "ephemeral_wait_bytes",
          "listings",
          "read_sessions");

  private static final Duration CALM_DEADLINE = Duration.ofMinutes(2);

  /** Caches this small leave the heap to what can't be dropped. */
  private static final String CACHE_BYTES = Integer.toString(32 << 10);

  @RegisterExtension static final TestDatabase STATE = EdgeBench.stateDatabase();
  @RegisterExtension static final TestDatabase MESSAGES = EdgeBench.brokerDatabase();

  private final long seed = TestSeed.get();
  private final SplittableRandom random = new SplittableRandom(seed);
  private final GreedyCalls calls = new GreedyCalls();
  private final Set<String> validated = new HashSet<>();
  private final Set<String> served = new HashSet<>();
  private final Map<String, String> lastRefusals = new TreeMap<>();
  private final Map<String, String> faults = new TreeMap<>();
  private final Map<Integer, Integer> statuses = new TreeMap<>();

  /** The tenants of the last round. */
  private final List<GreedyTenant> tenants = new ArrayList<>();

  private SmallCell cell;
  private EdgeClient client;
  private TenantState.Tenant modest;
  private String limits;

  @BeforeEach
  void startCell() {
    System.out.printf("greedy tenants: repeat with -Dqueencell.seed=%d%n", seed);
    var broker =
        EdgeBench.brokerOn(MESSAGES)
            .env("QUEENCELL_TAIL_CACHE_BYTES", CACHE_BYTES)
            .env("QUEENCELL_DEDUP_BYTES", CACHE_BYTES);
    cell = new SmallCell(STATE, broker.jvmFlag("-Xmx64m"), "-Xmx64m");
    client = new EdgeClient(cell.proxyPort);
    var onFree = cell.bench.state.tenant("free");
    var account = client.get("/api/v1/account").as(onFree).send();
    var withoutRates = Json.object();
    for (var limit : PlanLimit.values()) {
      if (limit.type() != PlanLimit.Type.RATE && limit.type() != PlanLimit.Type.BURST) {
        withoutRates.set(limit.column(), account.json().get("limits").get(limit.column()));
      }
    }
    limits = withoutRates.toString();
    modest = newTenant();
  }

  @AfterEach
  void stopCell() {
    cell.close();
  }

  private TenantState.Tenant newTenant() {
    var tenant = cell.bench.state.tenant("bench");
    cell.bench.state.overrides(tenant, limits);
    return tenant;
  }

  @Test
  void noServiceEndsAndTheLedgerCountsWhatTheHeapHolds() {
    try {
      // The first tenant also makes the broker load its classes and fill its pools.
      runRound(1, 2);
      var start = weigh();
      for (int i = 0; i < ROUNDS; i++) {
        runRound(TENANTS_A_ROUND, HOARDINGS);
        assertCounted(start, weigh());
      }
      assertEveryCallGetsPastValidation();
      sendOddValues();
      pauseAndReturn();
      deleteTenants();
      System.out.printf("greedy tenants: answers by status %s%n", statuses);
      lastRefusals.keySet().removeAll(served);
      System.out.printf("greedy tenants: never served: %s%n", lastRefusals.keySet());
      assertEquals("", String.join("\n", faults.values()));
      assertEquals(List.of(), loggedErrors());
    } catch (IOException | SQLException | RuntimeException | AssertionError e) {
      throw new AssertionError(
          "repeat with -Dqueencell.seed=%d: %s%n%s%n%s"
              .formatted(seed, e, faults.values(), cell.lastWords()),
          e);
    }
  }

  /** New tenants fill their plans, and then draw every call once, all in a mixed order. */
  private void runRound(int tenantCount, int hoardings) throws IOException {
    record Turn(GreedyTenant tenant, Call call) {}
    tenants.clear();
    var turns = new ArrayList<Turn>();
    for (int i = 0; i < tenantCount; i++) {
      var tenant = new GreedyTenant(calls, client, newTenant(), this::saw);
      tenants.add(tenant);
      hoard(tenant, hoardings);
      calls.all().forEach(call -> turns.add(new Turn(tenant, call)));
    }
    Collections.shuffle(turns, random);
    for (int i = 0; i < turns.size(); i++) {
      turns.get(i).tenant.send(turns.get(i).call, random.split());
      if (i % 30 == 0) {
        modestTenantIsServed();
      }
    }
    modestTenantIsServed();
    for (var tenant : tenants) {
      tenant.close();
    }
  }

  /** The tenants keep their leases while they are unloaded, and then come back to delete. */
  private void pauseAndReturn() throws IOException {
    var acks = tenants.stream().map(tenant -> takeLongLease(tenant.identity())).toList();
    crowdOut();
    for (int i = 0; i < tenants.size(); i++) {
      try (var tenant = tenants.get(i)) {
        var acked = post(tenant.identity(), "ack", acks.get(i));
        assertTrue(acked.text().contains("\"success\":true"), acked::text);
        for (var call : calls.all().stream().filter(Call::destroys).toList()) {
          tenant.send(call, random.split());
        }
      }
      modestTenantIsServed();
    }
  }

  /** Leases one more message than the tenant's plan allows; returns its acknowledgement. */
  private String takeLongLease(TenantState.Tenant tenant) {
    cell.bench.state.overrides(tenant, "{}");
    Await.value(
        "the limits are lifted",
        () -> post(tenant, "configure", "{'queue':'held','options':{'leaseTime':3600}}"),
        response -> response.status() == 200);
    Await.value(
        "a push is stored",
        () -> post(tenant, "push", "{'items':[{'queue':'held','payload':1}]}"),
        response -> response.status() == 201);
    var pop = client.get("/api/v1/pop/queue/held").as(tenant);
    var message =
        Await.value("a pop is served", pop::send, response -> response.status() == 200)
            .json()
            .at("/messages/0");
    cell.bench.state.overrides(tenant, limits);
    return ((ObjectNode) message)
        .retain("transactionId", "partitionId", "leaseId")
        .put("status", "completed")
        .toString();
  }

  /** Fills the broker's memory until each of the tenants has been unloaded. */
  private void crowdOut() {
    var crowd = cell.bench.state.tenant("bench");
    var loaded = new HashSet<String>();
    tenants.forEach(tenant -> loaded.add(tenant.identity().brokerTenantUuid()));
    // Queues with few partitions, since those of a large one are paged out.

    var items = new AtomicInteger();
    Await.until(
        "the silent tenants are unloaded",
        CALM_DEADLINE,
        () -> {
          var pushed =
              post(
                  crowd,
                  "push",
                  random
                      .longs(500)
                      .mapToObj(name ->
                          "{'queue':'q%d','partition':'%0200d','payload':1}"
                              .formatted(items.getAndIncrement() / 250, name))
                      .collect(Collectors.joining(",", "{'items':[", "]}")));
          assertTrue(Set.of(201, 503, 507).contains(pushed.status()), pushed::text);
          modestTenantIsServed();
          MESSAGES.rows("SELECT tenant FROM queen.absent_tenants").forEach(loaded::remove);
          return loaded.isEmpty();
        });
  }

  /** Purges the tenants, and waits until no table has a row of theirs. */
  private void deleteTenants() throws SQLException {
    var deleted = tenants.stream().map(GreedyTenant::identity).toList();
    deleted.forEach(tenant -> cell.bench.state.tenantStatus(tenant, "deleting"));
    Await.until(
        "the purges end",
        CALM_DEADLINE,
        () -> deleted.stream().filter(cell.bench.state::purge).count() == deleted.size());
    var ids =
        deleted.stream().map(TenantState.Tenant::brokerTenantUuid).collect(Collectors.joining(","));
    try (var session = MESSAGES.connect()) {
      for (var table : TenantTable.all(session)) {
        var left =
            switch (table.owner()) {
              case TENANT -> "tenant = ANY ('{%s}')".formatted(ids);
              case QUEUE -> "queue_id NOT IN (SELECT id FROM queen.queues)";
              case PARTITION, UNKNOWN -> "partition_id NOT IN (SELECT id FROM queen.partitions)";
            };
        var count = "SELECT count(*) FROM queen.%s WHERE %s".formatted(table.name(), left);
        Await.value(count, CALM_DEADLINE, () -> MESSAGES.number(count), rows -> rows == 0);
      }
    }
    modestTenantIsServed();
  }

  private EdgeClient.Response post(TenantState.Tenant tenant, String route, String json) {
    return client.post("/api/v1/" + route).as(tenant).body(json.replace('\'', '"')).send();
  }

  private List<Call> hoardingCalls() {
    return HOARDING_ORDER.stream()
        .flatMap(billing -> calls.all().stream().filter(call -> call.billing() == billing))
        .filter(Call::hoards)
        .toList();
  }

  private void hoard(GreedyTenant tenant, int times) throws IOException {
    for (var call : hoardingCalls()) {
      // Pushes make the partitions, of which a plan allows the most.
      boolean isPush = call.route() != null && call.route().is(Operation.PUSH);
      int sends = isPush ? 7 * times : call.billing() == Billing.READ ? 1 + times / 3 : times;
      for (int i = 0; i < sends; i++) {
        tenant.hoard(call, random.split());
      }
    }
  }

  /** Sends the {@link OddCalls} as a tenant without limits, so that the broker gets them all. */
  private void sendOddValues() throws IOException {
    var odd = new OddCalls(calls, ROUNDS).all();
    Collections.shuffle(odd, random);
    try (var tenant =
        new GreedyTenant(calls, client, cell.bench.state.tenant("bench"), this::saw)) {
      for (int i = 0; i < odd.size(); i++) {
        if (i % ODD_CALLS_PER_REFILL == 0) {
          for (var call : hoardingCalls()) {
            tenant.sendModest(call, random.split());
          }
        }
        tenant.sendModest(odd.get(i), random.split());
      }
    }
  }

  /** Draws the calls that have had no valid input yet, each pass with a tenant below its limits. */
  private void assertEveryCallGetsPastValidation() throws IOException {
    for (int pass = 0; pass < PASSES_MAX && !notValidated().isEmpty(); pass++) {
      try (var tenant = new GreedyTenant(calls, client, newTenant(), this::saw)) {
        hoard(tenant, 4);
        for (var call : notValidated()) {
          for (int i = 0; i < DRAWS_MAX && !validated.contains(call.toString()); i++) {
            tenant.send(call, random.split());
          }
        }
      }
    }
    assertEquals(
        List.of(),
        notValidated().stream()
            .map(call -> lastRefusals.getOrDefault(call.toString(), call.toString()))
            .toList(),
        "no drawn input was valid; describe it in openapi.json or greedy-fields.json");
  }

  private List<Call> notValidated() {
    return calls.all().stream().filter(call -> !validated.contains(call.toString())).toList();
  }

  private void saw(Call call, String request, EdgeClient.Response response) {
    int status = response.status();
    statuses.merge(status, 1, Integer::sum);
    if (status < 300) {
      served.add(call.toString());
      validated.add(call.toString());
      return;
    }
    var told =
        "%s %s: %d %s".formatted(call, shortened(request), status, shortened(response.text()));
    lastRefusals.put(call.toString(), told);
    if (status == 500 || status == 502) {
      faults.putIfAbsent(call.toString(), told);
    } else if ((status == 404 && !response.text().contains("no such route"))
        || status == 409
        || response.text().matches(".*#(UnsupportedOperation|ResourceNotFoundException).*")) {
      validated.add(call.toString());
    }
  }

  private static String shortened(String text) {
    var shorter = text.replaceAll("x{8,}", "x…");
    return shorter.substring(0, Math.min(shorter.length(), 600));
  }

  private void modestTenantIsServed() {
    var text = "m" + random.nextInt();
    var push = "{\"items\":[{\"queue\":\"q\",\"payload\":\"%s\"}]}".formatted(text);
    var pushed = client.post("/api/v1/push").as(modest).body(push).send();
    assertEquals(201, pushed.status(), pushed::text);
    var pop = client.get("/api/v1/pop/queue/q?autoAck=true&wait=true&timeout=25000");
    var popped = pop.as(modest).send();
    assertEquals(200, popped.status(), popped::text);
    assertEquals(text, popped.json().at("/messages/0/data").asString());
  }

  /**
   * The broker's measured heap, and the bytes that its memory budgets account for.
   *
   * @param ledgerBytes without what the ledger keeps free for cursors that don't exist yet
   * @param otherBytes what the broker's other budgets count
   */
  private record Weight(WeighedHeap heap, long ledgerBytes, long otherBytes) {}

  /** Weighs the broker once no request is under way, and again if the ledger changed meanwhile. */
  private Weight weigh() throws IOException {
    var before =
        Await.value(
            "the abandoned requests have ended",
            CALM_DEADLINE,
            this::metrics,
            page -> UNDER_WAY.stream().allMatch(name -> budget(page, name) == 0));
    while (true) {
      var heap = WeighedHeap.of(cell.broker);
      var after = metrics();
      if (Math.abs(ledger(after) - ledger(before)) < NOISE_BYTES / 8) {
        long others = budget(after, "ephemeral_bytes") + budget(after, "ended_lease_bytes");
        return new Weight(heap, ledger(after), others);
      }
      before = after;
    }
  }

  private String metrics() {
    return new EdgeClient(cell.brokerPort)
        .get("/metrics/prometheus")
        .host("localhost")
        .send()
        .text();
  }

  private static long ledger(String page) {
    return budget(page, "ledger_bytes") - value(page, "queencell_ledger_reserved_bytes");
  }

  private static long budget(String page, String name) {
    return value(page, "queencell_budget_used{budget=\"%s\"}".formatted(name));
  }

  private static long value(String page, String series) {
    return page.lines()
        .filter(line -> line.startsWith(series + " "))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(series.length())))
        .sum();
  }

  private static void assertCounted(Weight start, Weight now) {
    var grown = now.heap.less(start.heap);
    long ledger = now.ledgerBytes - start.ledgerBytes;
    long others = now.otherBytes - start.otherBytes;
    long weighed = grown.bytes() - others;
    var told =
        "the broker's heap grew by %,d bytes, its ledger by %,d, its other budgets by %,d"
            .formatted(grown.bytes(), ledger, others);
    System.out.println("greedy tenants: " + told);
    assertTrue(
        Math.abs(ledger - weighed) <= weighed / 4 + NOISE_BYTES,
        () -> told + "\n" + grown.largest());
  }

  private List<String> loggedErrors() {
    return Stream.of(cell.broker, cell.proxy)
        .map(JavaProcess::output)
        .flatMap(List::stream)
        .filter(line -> line.contains(" ERROR "))
        .toList();
  }
}
