package dev.queencell.broker.owner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.GatesFixture;
import dev.queencell.broker.OpenApi;
import dev.queencell.broker.StateFixture;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.storage.Reserve;
import dev.queencell.broker.storage.Slice;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the disk watermarks, the disk reserve and compaction, with a configured database size. */
@Timeout(120)
class DiskFullIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final long MIB = 1 << 20;
  private static final String REFUSED = "507 disk_full";
  private static final String PUSH = "{'items':[{'queue':'q','payload':1}]}";
  private static final String IN_RINGS =
      "{'queue':'q','options':{'retentionEnabled':true,'retentionSeconds':86400,'dedupWindowSeconds':3600}}";
  private static final String EPOCH = "SELECT epoch FROM queen.owner";
  private static final String SEGMENT_BYTES =
      "SELECT sum(pg_table_size(relid)) FROM pg_partition_tree('queen.segments')";

  private final Random random = new Random(1);
  private final SkippingHost host = new SkippingHost();
  private OwnerEngine engine;
  private ApiFixture api;
  private ApiClient large;
  private ApiClient neighbour;

  @BeforeEach
  void open(@TempDir Path spool) throws Exception {
    DATABASE.reset();
    engine = ApiFixture.engineOn(DATABASE, host);
    api = new ApiFixture(engine, new GatesFixture(engine, spool));
    large = OpenApi.checking(api).asNewTenant();
    neighbour = OpenApi.checking(api).asNewTenant();
  }

  @AfterEach
  void close() {
    engine.disk().close();
    engine.close();
    api.close();
  }

  private void restart() {
    close();
    engine = ApiFixture.engineOn(DATABASE);
    api = new ApiFixture(engine, true);
    large = OpenApi.checking(api).as(large.tenant());
    neighbour = OpenApi.checking(api).as(neighbour.tenant());
  }

  /** Watches a disk on which so many bytes are free beside the reserve, and looks once. */
  private DiskWatch leaveFree(long bytes) {
    return leaveFree(bytes, false);
  }

  private DiskWatch leaveFree(long bytes, boolean isRehearsal) {
    long used = DATABASE.number("SELECT pg_database_size(current_database())");
    long size = used + Reserve.BYTES - engine.disk().reserve.heldBytes() + bytes;
    var watch = new DiskWatch(engine, new DiskWatch.Extent(null, size, isRehearsal));
    watch.look();
    return watch;
  }

  @Test
  void aRehearsalRefusesAllWhileProductionOnItsDiskRefusesNobody() {
    long used = DATABASE.number("SELECT pg_database_size(current_database())") + Reserve.BYTES;
    // A seventh of the disk: above the first watermark, by less than the second.
    long freeBytes = used / 6;
    leaveFree(freeBytes, true);
    assertEquals(2, engine.disk().marksPassed());
    leaveFree(freeBytes, false);
    assertEquals(0, engine.disk().marksPassed());
  }

  private String noise(int chars) {
    var bytes = new byte[chars / 4 * 3];
    random.nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  /** Pushes a message to each of some partitions, which makes a segment of each. */
  private List<String> push(ApiClient tenant, int partitions, int chars) {
    var payloads = IntStream.range(0, partitions).mapToObj(_ -> noise(chars)).toList();
    var items =
        IntStream.range(0, partitions)
            .mapToObj(
                n -> "{'queue':'q','partition':'p%d','payload':'%s'}".formatted(n, payloads.get(n)))
            .collect(Collectors.joining(","));
    tenant.postOk("push", "{'items':[" + items + "]}");
    return payloads;
  }

  /**
   * Stores less than the 1 MiB from which a table is compacted. Compaction would change the
   * database's size between the two readings of {@link #leaveFree}.
   */
  private void fillBelowCompaction(ApiClient tenant) {
    push(tenant, 3, 200_000);
  }

  private List<String> drain(ApiClient tenant) {
    var wire = api.as(tenant.tenant());
    var payloads = new ArrayList<String>();
    for (int before = -1; before < payloads.size(); ) {
      before = payloads.size();
      payloads.addAll(Message.texts(wire.pop("q", "batch=1000&partitions=64&autoAck=true")));
    }
    return payloads.stream().sorted().toList();
  }

  @Test
  void theFirstMarkStopsTheLargestHolderAndTheSecondStopsEverybody() {
    fillBelowCompaction(large);
    neighbour.postOk("push", PUSH);
    long epoch = DATABASE.number(EPOCH);
    leaveFree(100 * MIB);
    assertEquals(Reserve.BYTES, engine.disk().reserve.heldBytes());
    large.postOk("push", PUSH);

    leaveFree(8 * MIB);
    assertEquals(REFUSED, large.post("push", PUSH).refusal());
    neighbour.postOk("push", PUSH);
    assertEquals("nearly full", api.get("/health").json().get("disk").asString());
    large.awaitMetric("queencell_database_disk_marks", 1);
    large.awaitMetric("queencell_database_disk_refusals_total", 1);

    var watch = leaveFree(MIB);
    assertEquals(0, engine.disk().reserve.heldBytes());
    assertTrue(DATABASE.number("SELECT pg_database_size(current_database())") < Reserve.BYTES);
    watch.look();
    assertTrue(engine.disk().level().freeBytes() < 2 * MIB);
    assertEquals(
        REFUSED, neighbour.post("push", PUSH).refusal(), "the released reserve is not for growth");

    leaveFree(100 * MIB);
    large.postOk("push", PUSH);
    assertEquals(Reserve.BYTES, engine.disk().reserve.heldBytes());
    assertEquals(epoch, DATABASE.number(EPOCH));
  }

  @Test
  void aFullDiskRefusesAllThatGrowsAndNothingElse() {
    var wire = api.as(neighbour.tenant());
    wire.push("q", "p", "a", "b", "c");
    neighbour.postOk("kv", "[{'op':'put','ns':'n','key':'k','value':1,'forever':true}]");
    var query =
        neighbour.postOk(
            "/streams/v1/queries", "{'name':'s','source_queue':'q','config_hash':'1'}");
    leaveFree(0);

    var first = wire.pop("q", "batch=2").getFirst();
    var place = "'transactionId':'a','partitionId':'%s'".formatted(first.partitionId());
    var ack = "{'type':'ack',%s,'leaseId':'%s'}".formatted(place, first.leaseId());
    var output = "{'type':'push','items':[{'queue':'out','payload':1}]}";
    var timer = "[" + StateFixture.schedule("t", 60_000, "t", new byte[] {'7'}, "") + "]";
    var cycle =
        "{'query_id':%s,'partition_id':'%s','state_ops':[{'type':'upsert','key':'k','value':{}}]}"
            .formatted(query.get("query_id"), first.partitionId());
    assertEquals(
        REFUSED,
        neighbour.post("transaction", "{'operations':[%s,%s]}".formatted(ack, output)).refusal());
    assertEquals(
        REFUSED,
        neighbour
            .post("kv", "[{'op':'incr','ns':'n','key':'i','delta':1,'forever':true}]")
            .refusal());
    assertEquals(507, neighbour.send("PUT", "kv/n/other", "{'value':1,'forever':true}").status());
    assertEquals(REFUSED, neighbour.post("timers", timer).refusal());
    assertEquals(REFUSED, neighbour.post("traces", "{" + place + ",'data':{}}").refusal());
    assertEquals(REFUSED, neighbour.post("/streams/v1/cycle", cycle).refusal());
    api.post("system/maintenance", "{\"enabled\":true}");
    assertEquals(REFUSED, neighbour.post("push", PUSH).refusal(), "nor does the spool grow");

    assertTrue(
        neighbour.postOk("transaction", "{'operations':[" + ack + "]}").get("success").asBoolean());
    neighbour.postOk("locks", "[{'op':'acquire','name':'l','ttlSeconds':60}]");
    neighbour.postOk("configure", "{'queue':'q','options':{'completedRetentionSeconds':1}}");
    neighbour.delete("kv/n/k").ok();
    neighbour.delete("resources/queues/q").ok();
  }

  @Test
  void aGroupIsDeletedOnAFullDiskAndItsScheduledJobStays() {
    neighbour.postOk("configure", "{'queue':'q','options':{'delivery':'shared'}}");
    var wire = api.as(neighbour.tenant());
    neighbour.postOk("push", "{'items':[{'queue':'q','payload':'later','delaySeconds':3600}]}");
    wire.pop("q", "consumerGroup=old&subscriptionMode=all");
    wire.pop("q", "consumerGroup=new&subscriptionMode=new");
    leaveFree(0);

    assertEquals(200, api.as(neighbour.tenant()).delete("consumer-groups/old").status());

    host.skip(engine, Duration.ofHours(2));
    assertEquals(List.of("later"), Message.texts(wire.pop("q", "consumerGroup=new&wait=true")));
  }

  @Test
  void aSpooledMessagePassesTheFirstMarkAndWaitsAtTheSecond() {
    fillBelowCompaction(large);
    var text = Slice.utf8("1");
    var spooled = List.of(new PushItem("q", "p", text, null, text, UUID.randomUUID(), 0, null));

    leaveFree(0);
    assertThrows(EngineUnavailableException.class, () -> engine.push(large.tenant(), spooled));
    leaveFree(8 * MIB);
    assertEquals(REFUSED, large.post("push", PUSH).refusal());
    assertEquals(Status.QUEUED, engine.push(large.tenant(), spooled).getFirst().status());
  }

  /** The tenants' rows alternate, so that no file has an empty end that VACUUM could cut off. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          small segments                  | 64 |   1000 |  40 | {}                        | false
          small segments in a ring's slot | 64 |   1000 |  40 | {'retentionEnabled':true,'retentionSeconds':86400} | false
          large segments                  |  1 | 400000 |  40 | {}                        | false
          large segments in another order |  1 | 400000 |  40 | {}                        | true
          """)
  void deletingAQueueReturnsItsSpaceAndEndsTheRefusals(
      String kind, int partitions, int chars, int rounds, String options, boolean reordered) {
    var kept = new ArrayList<String>();
    large.postOk("configure", "{'queue':'q','options':" + options + "}");
    neighbour.postOk("configure", "{'queue':'q','options':" + options + "}");
    for (int i = 0; i < rounds; i++) {
      push(large, 3 * partitions, chars);
      kept.addAll(push(neighbour, partitions, chars));
    }
    if (reordered) {
      reverseRowsButNotTheirValues();
    }
    long before = DATABASE.number(SEGMENT_BYTES);
    var watch = leaveFree(9 * MIB);
    assertEquals(REFUSED, large.post("push", PUSH).refusal());

    large.delete("resources/queues/q").ok();
    Await.value(
        "the files shrink", () -> DATABASE.number(SEGMENT_BYTES), bytes -> bytes < before * 0.45);
    watch.look();
    assertEquals(0, engine.disk().marksPassed());
    kept.addAll(push(neighbour, 1, 40));
    restart();
    assertEquals(kept.stream().sorted().toList(), drain(neighbour));
  }

  @Test
  void aCleanUpThatFailsHoldsUpNoDeletion() {
    push(large, 1, 40);
    DATABASE.execute("ALTER TABLE queen.dead_letter_sums RENAME TO out_of_reach");
    host.skip(engine, Duration.ofMinutes(2));

    large.delete("resources/queues/q").ok();
    Await.until(
        "the rows are gone", () -> DATABASE.number("SELECT count(*) FROM queen.segments") == 0);
  }

  /** The old snapshot keeps compaction from returning anything. */
  @ParameterizedTest
  @ValueSource(strings = {"deleted", "purged", "overwritten", "deleted before a restart"})
  void deadBytesAreHeldAgainstTheirTenant(String how) throws SQLException {
    fillBelowCompaction(neighbour);
    leaveFree(1_000 * MIB);
    try (var session = DATABASE.connect();
        var snapshot = session.createStatement()) {
      snapshot.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      for (int i = 0; i < 30; i++) {
        if (how.equals("overwritten")) {
          large.postOk(
              "kv",
              "[{'op':'put','ns':'n','key':'k','value':'%s','forever':true}]"
                  .formatted(noise(50_000)));
        } else {
          push(large, 1, 50_000);
        }
      }
      if (how.startsWith("deleted")) {
        large.delete("resources/queues/q").ok();
      } else if (how.equals("purged")) {
        large.postOk("purge", "{'queue':'q'}");
      }
      if (how.endsWith("restart")) {
        leaveFree(70 * MIB);
        restart();
      }

      leaveFree(9 * MIB);

      assertEquals(REFUSED, large.post("push", PUSH).refusal());
      neighbour.postOk("push", PUSH);
    }
  }

  @Test
  void compactionBeginsBeforeTheFirstMarkAndCountsTheKeysThatOutliveTheirMessages() {
    large.postOk("configure", IN_RINGS);
    push(large, 10, 400_000);
    large.postOk("purge", "{'queue':'q'}");
    DATABASE.execute(
        """
        INSERT INTO queen.transaction_keys
        SELECT (SELECT min(id) FROM queen.partitions), uuid_send(gen_random_uuid()), 1, 0, 1 FROM generate_series(1, 20000)\
        """);
    fillBelowCompaction(neighbour);

    leaveFree(50 * MIB);

    assertEquals(0, engine.disk().marksPassed());
    Await.value("the files shrink", () -> DATABASE.number(SEGMENT_BYTES), bytes -> bytes < 2 * MIB);
    Await.until(
        "the keys count",
        () -> {
          leaveFree(9 * MIB);
          return engine.disk().level().refused().equals(Set.of(large.tenant()));
        });
  }

  @Test
  @Breadth
  void aCompactionBeforeTheFirstMarkIsRepeatedIfASnapshotKeptTheDeletedRows() throws SQLException {
    large.postOk("configure", IN_RINGS);
    push(large, 10, 400_000);
    var vacuums =
        "SELECT sum(pg_stat_get_vacuum_count(reltoastrelid)) FROM pg_class WHERE relname ~ '^segments_[1-9]'";
    try (var session = DATABASE.connect();
        var snapshot = session.createStatement()) {
      snapshot.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      large.postOk("purge", "{'queue':'q'}");
      long before = DATABASE.number(vacuums);
      leaveFree(50 * MIB);
      Await.value(
          "a round's two vacuums", () -> DATABASE.number(vacuums), now -> now >= before + 2);
    }

    assertEquals(0, engine.disk().marksPassed());
    Await.value("the files shrink", () -> DATABASE.number(SEGMENT_BYTES), bytes -> bytes < 2 * MIB);
  }

  @Test
  void aDeletedTenantLeavesTheTableSlotsOrTheOperatorLearnsWhyNot() throws SQLException {
    for (var tenant : List.of(large, neighbour)) {
      tenant.postOk("configure", IN_RINGS);
      tenant.postOk("push", "{'items':[{'queue':'q','transactionId':'t','payload':'kept'}]}");
    }
    var rows =
        "SELECT (SELECT count(*) FROM queen.segments) + (SELECT count(*) FROM"
            + " queen.transaction_hashes)";
    assertEquals(4, DATABASE.number(rows));
    try (var session = DATABASE.connect();
        var lock = session.createStatement()) {
      lock.execute("BEGIN; LOCK queen.segments_7 IN SHARE MODE");
      assertTrue(large.delete("system/state?all=true").ok().get("complete").asBoolean());
      DATABASE.execute("UPDATE queen.tenant_reclaims SET deleted_at = now() - interval '1 day'");
      Await.until(
          "the reason is stored",
          () ->
              DATABASE.number(
                      "SELECT count(*) FROM queen.tenant_reclaims WHERE last_error LIKE"
                          + " 'queen.segments_7: %lock%'")
                  == 1);
      Await.until("the age shows", () -> engine.disk().deletionAgeSeconds.get() >= 86_400);
    }
    neighbour.awaitMetric("queencell_tenant_deletion_age_seconds", 0);
    assertEquals(2, DATABASE.number(rows));
    assertEquals(List.of("kept"), drain(neighbour));
  }

  /** An update that leaves its page gives a row a new place, and leaves its value where it is. */
  private static void reverseRowsButNotTheirValues() {
    DATABASE.execute(
        """
        DO $$ DECLARE place tid; BEGIN
          FOR place IN SELECT ctid FROM queen.segments_0 ORDER BY ctid DESC LOOP
            FOR i IN 1..100 LOOP
              UPDATE queen.segments_0 SET codec = codec WHERE ctid = place RETURNING ctid INTO place;
            END LOOP;
          END LOOP;
        END $$\
        """);
  }

  /** PostgreSQL's own error, raised for as long as the reserve takes the disk's last blocks. */
  @Test
  void theDiskFullOfPostgresIsPaidFromTheReserveAndEndsNoTerm() {
    var watch = new DiskWatch(engine, new DiskWatch.Extent(null, 0, false));
    watch.look();
    long epoch = DATABASE.number(EPOCH);
    DATABASE.execute(
        """
        CREATE FUNCTION no_space() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          IF EXISTS (SELECT FROM pg_class WHERE relname = 'disk_reserve') THEN RAISE disk_full; END IF;
          RETURN NEW;
        END $$;
        CREATE TRIGGER no_space BEFORE INSERT ON queen.segments FOR EACH ROW EXECUTE FUNCTION no_space()\
        """);

    var sent = push(large, 1, 40);
    assertEquals(REFUSED, neighbour.post("push", PUSH).refusal());
    assertEquals(sent, drain(large));

    DATABASE.execute("DROP FUNCTION no_space CASCADE");
    Await.until(
        "the reserve is held again",
        () -> {
          watch.look();
          return engine.disk().marksPassed() == 0;
        });
    neighbour.postOk("push", PUSH);
    assertEquals(epoch, DATABASE.number(EPOCH));
  }
}
