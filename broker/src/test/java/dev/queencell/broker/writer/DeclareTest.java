package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.Declared;
import dev.queencell.broker.engine.Declarer;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.QueueSettings;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.platform.Json;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a caller that may not administer queues can change by declaring one. */
class DeclareTest {
  private static final String WORKER = "'delivery':'shared','retryLimit':5,'retryDelay':1000";

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue =
      new SimulatedQueue(simulation, UUID.randomUUID(), "shop.orders");

  @BeforeEach
  void createTheQueueByAPushUnderAPlan() {
    var plan = TenantLimits.parse("{\"default_retention_seconds\":86400}");
    simulation.engine().calls().admit(queue.tenant(), plan);
    queue.push("first");
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private List<String> declare(String options) {
    return declare(Declarer.WORKER, "shop.orders", options);
  }

  /** The options that a refusal names; empty when the declaration is accepted. */
  private List<String> declare(Declarer declarer, String name, String options) {
    return switch (declared(declarer, name, options)) {
      case Declared.Accepted _ -> List.of();
      case Declared.Refused(var differing, _) -> differing;
    };
  }

  private Declared declared(Declarer declarer, String name, String options) {
    var json = ("{" + options + "}").replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    var settings = new QueueSettings(name, null, null, Json.readObject(json), false);
    return simulation.engine().declare(queue.tenant(), settings, declarer, QueueCaps.NONE);
  }

  @Test
  void aPartnerLearnsThatOnlyAnAdminCanChangeASpanGroup() {
    queue.ack(queue.pop(1), AckStatus.COMPLETED);
    assertEquals(
        new Declared.Refused(List.of("delivery"), /* changesSpanGroup= */ true),
        declared(Declarer.PARTNER, "shop.orders", "'delivery':'jobs'"));
  }

  @Test
  void theFirstDeclarationSetsTheOptionsAndLaterOnesCanOnlyRepeatThem() {
    assertEquals(List.of(), declare(WORKER));
    assertEquals(List.of(), declare(WORKER));
    assertEquals(List.of("leaseTime", "retryLimit"), declare("'retryLimit':6,'leaseTime':9"));

    assertEquals("shared", queue.view().options().delivery().toString());
    assertEquals(5, queue.view().options().retryLimit());
    assertEquals(List.of("first"), texts(queue.pop(9)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'ttl':3600",
        "'retentionSeconds':1",
        "'completedRetentionSeconds':1",
        "'maxWaitTimeSeconds':1",
        "'paused':{'pops':true}",
        "'delayedProcessing':60",
        "'windowBuffer':60",
        "'maxSize':1",
        "'deadLetterQueue':false"
      })
  void anOptionThatRemovesOrHoldsBackMessagesRefusesTheWholeDeclaration(String option) {
    var before = queue.view().options();
    var differing = List.of("leaseTime", option.split("'", 3)[1]);
    var options = "'leaseTime':9," + option;

    assertEquals(differing, declare(options));
    assertEquals(before, queue.view().options());

    assertEquals(differing, declare(Declarer.PARTNER, "missing", options));
    assertEquals(List.of(), declare(Declarer.WORKER, "missing", options));
    assertEquals(List.of(), declare(Declarer.PARTNER, "missing", options), "it only confirms");
  }

  @ParameterizedTest
  @ValueSource(strings = {"shop.orders", "missing"})
  void aPartnerSetsHarmlessOptionsOnceButNoRate(String name) {
    var rated = "'delivery':'shared','partitionRate':1";

    assertEquals(List.of("delivery", "partitionRate"), declare(Declarer.PARTNER, name, rated));
    assertEquals(List.of(), declare(Declarer.PARTNER, name, WORKER));
    assertEquals(List.of("retryLimit"), declare(Declarer.PARTNER, name, "'retryLimit':6"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'retryLimit':0",
        "'dedupWindowSeconds':0",
        "'delivery':'span'",
        "'delivery':'shared'",
        "'leaseTime':300",
        "'partitionConcurrency':1",
        "'encryptionEnabled':true"
      })
  void aPartnerChangesNothingOnceTheQueueHasAGroup(String option) {
    for (var name : List.of("shop.orders", "shop.missing")) {
      work(name);
      assertEquals(List.of(option.split("'", 3)[1]), declare(Declarer.PARTNER, name, option));
      assertEquals(List.of(), declare(Declarer.WORKER, name, WORKER));
    }
  }

  @ParameterizedTest
  @CsvSource({"shop.orders, true", "shop.orders, false", "shop.new, true", "shop.new, false"})
  void whatAPartnerOnlyConfirmsLeavesTheQueueAsAPushMakesIt(String name, boolean hasGroup) {
    var inForce = "'leaseTime':60,'retryDelay':1000,'retryDelayMax':60000";
    if (hasGroup) {
      work(name);
      inForce += ",'delivery':'jobs','retryLimit':10";
    }

    assertEquals(List.of(), declare(Declarer.PARTNER, name, inForce));

    var declared = new SimulatedQueue(simulation, queue.tenant(), name);
    assertEquals("shop", declared.view().namespace());
    assertEquals(86_400, declared.view().options().completedRetentionSeconds());
    assertEquals(List.of(), declare(Declarer.WORKER, name, WORKER));
    assertEquals(5, declared.view().options().retryLimit());
  }

  @Test
  void aPartnerConfirmsOnlyWhatIsInForceForEveryGroup() {
    queue.ack(queue.pop(1), AckStatus.COMPLETED);
    assertEquals(List.of(), declare(Declarer.PARTNER, "shop.orders", "'retryLimit':3"));
    work();
    assertEquals(List.of("retryLimit"), declare(Declarer.PARTNER, "shop.orders", "'retryLimit':3"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"retryLimit", "delivery"})
  void aDeclarationUnsetsNoOptionOfAnAdmin(String option) {
    queue.configure("'delivery':'span','retryLimit':3");

    var unsetting = "'%s':null".formatted(option);
    var before = queue.view().options();
    assertEquals(List.of(option), declare(unsetting));
    declare(Declarer.PARTNER, "shop.orders", unsetting);
    assertEquals(before, queue.view().options());
  }

  @Test
  void anAdminsChoiceStaysEvenIfItIsTheDefault() {
    queue.configure("'retryLimit':3");
    assertEquals(List.of("retryLimit", "delivery"), declare(WORKER));
  }

  @Test
  void aDeclaredDefaultIsAChoiceToo() {
    assertEquals(List.of(), declare("'retryLimit':3"));
    queue.configure("'delivery':'shared'");
    assertEquals(3, queue.view().options().retryLimit());
  }

  @Test
  void aDeclarationIsComparedWithTheValuesInForce() {
    queue.configure("'delivery':'shared'");
    assertEquals(List.of("retryDelayMax"), declare("'retryDelay':1000"), "it would stop doubling");
    assertEquals(List.of(), declare("'retryLimit':10,'retryDelay':1000,'retryDelayMax':60000"));

    queue.configure("'delivery':'ordered'");
    assertEquals(10, queue.view().options().retryLimit(), "an accepted value is stored");
  }

  @Test
  void aWorkersChoiceIsNoDeclaration() {
    work();
    assertEquals(
        List.of("delivery"), declare(Declarer.PARTNER, "shop.orders", "'delivery':'shared'"));
    assertEquals(List.of(), declare(WORKER));
    assertEquals("shared", queue.view().options().delivery().toString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {"'delivery':'span'|span|3", "'retryLimit':3|jobs|3", "'delivery':'jobs'|jobs|10"})
  void onlyAWorkerDeclaresWhatAnotherFirstPopWouldHaveChosen(
      String options, String mode, int retries) {
    queue.configure("'leaseTime':9");
    work();

    var before = queue.view().options();
    var refused = declare(Declarer.PARTNER, "shop.orders", options);
    assertEquals(retries == before.retryLimit() ? 0 : 1, refused.size(), refused::toString);
    assertEquals(before, queue.view().options());
    assertEquals(List.of(), declare(options));
    assertEquals(List.of(), declare(Declarer.PARTNER, "shop.orders", options));
    assertEquals(mode, queue.view().options().delivery().toString());
    assertEquals(retries, queue.view().options().retryLimit());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "'leaseTime':9"})
  void aDeclaredSpanIsStoredThoughItChangesNothing(String configured) {
    queue.configure(configured);
    assertEquals(List.of(), declare("'delivery':'span'"));
    assertEquals(List.of("delivery"), declare("'delivery':'shared'"));

    work();
    assertEquals("span", queue.view().options().delivery().toString());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "jobs"})
  void noDeclarationChangesAGroupBesideOneOfSpans(String mode) {
    queue.ack(queue.pop(1), AckStatus.COMPLETED);
    work();
    assertEquals(List.of("delivery"), declare("'delivery':'" + mode + "'"));
  }

  /** A worker completes the queue's message. */
  private void work() {
    work(queue.name());
  }

  private void work(String name) {
    var pop =
        PopRequests.plain(
            queue.tenant(), name, null, null, null, "g", 1, 1, true, 0, 0, false, null);
    simulation.engine().pop(PopRequests.choosingJobs(pop)).result().join();
  }

  @Test
  void aPopForSpansFixesTheDeliveryButNotTheOtherOptions() {
    queue.pop(1);
    assertEquals(List.of("delivery"), declare("'delivery':'shared'"));
    assertEquals(List.of(), declare("'retryLimit':5"));
  }
}
