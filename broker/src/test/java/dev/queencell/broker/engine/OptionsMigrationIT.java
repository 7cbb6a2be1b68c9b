package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.rule.DeclareRules;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.SqsOptions;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.TestDatabase;
import java.util.List;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.node.ObjectNode;

/** Tests that the queue options of release 1.0 and earlier keep the values that were in force. */
class OptionsMigrationIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  /** The retry options and flags of a queue that a push created; older rows lack some or all. */
  private static final String OF_A_PUSH =
      "'leaseTime':60,'ttl':3600,'retryLimit':3,'retryDelay':1000,'retryDelayMax':0,"
          + "'ttlEnforced':false,'retryDelayEnforced':false,'retryLimitAsked':false,'sqs':null";

  private static final String UNDER_A_PLAN =
      "'retentionEnabled':true,'completedRetentionSeconds':900,'defaultRetentionSeconds':900";
  private static final String SQS =
      "'delivery':'shared','sqs':" + Json.mapper().writeValueAsString(SqsOptions.NONE);
  private static final String TARGET =
      "'delivery':'shared','target':{'revision':1,'consented':true}";

  private static final String RETRIES_OF_A_TARGET =
      ",'retryLimit':12,'retryLimitAsked':true,'retryDelay':5000,'retryDelayMax':3600000,"
          + "'retryDelayEnforced':true";

  /** Stored options, and the values in force after the migration. */
  private record Case(ObjectNode stored, int ttl, int limit, int delay, int max, int expiries) {}

  private static final List<Case> CASES =
      List.of(
          new Case(changed(UNDER_A_PLAN), 0, 3, 1000, 60_000, 8),
          new Case(json("'leaseTime':60"), 0, 3, 1000, 60_000, 8),
          new Case(changed("'paused':{'pops':true,'pushes':false}"), 0, 3, 1000, 60_000, 8),
          new Case(json(""), 0, 3, 0, 0, 8),
          new Case(json("'leaseTime':60,'retryLimit':7"), 0, 7, 0, 0, 16),
          new Case(json("'ttlEnforced':true,'retryDelayEnforced':true"), 3600, 3, 1000, 0, 8),
          new Case(changed("'retryLimitAsked':true"), 0, 3, 0, 0, 8),
          new Case(changed("'delivery':'shared'"), 0, 3, 0, 0, 8),
          new Case(changed("'ttl':9,'ttlEnforced':true"), 9, 3, 0, 0, 8),
          new Case(changed("'retryDelayMax':5000"), 0, 3, 1000, 5000, 8),
          new Case(changed("'retryDelay':50,'retryDelayMax':5000"), 0, 3, 50, 5000, 8),
          new Case(changed("'retryDelay':50,'retryDelayEnforced':true"), 0, 3, 50, 0, 8),
          new Case(changed("'retryLimitCounts':'failures'"), 0, 3, 0, 0, 0),
          new Case(changed(SQS), 0, 3, 0, 0, 0),
          new Case(changed(SQS + ",'retryLimitAsked':true"), 0, 3, 0, 0, 0),
          new Case(changed(TARGET), 0, 3, 5000, 3_600_000, 8),
          new Case(changed(TARGET + RETRIES_OF_A_TARGET), 0, 12, 5000, 3_600_000, 26));

  private static ObjectNode json(String fields) {
    return (ObjectNode) Json.mapper().readTree("{" + fields.replace('\'', '"') + "}");
  }

  private static ObjectNode changed(String fields) {
    return json(OF_A_PUSH).setAll(json(fields));
  }

  private static void migrateTo(String version) {
    Flyway.configure(Database.class.getClassLoader())
        .dataSource(DATABASE.jdbcUrl(), DATABASE.user(), DATABASE.password())
        .schemas("queen")
        .locations("classpath:db/queen")
        .target(version)
        .load()
        .migrate();
  }

  @BeforeAll
  static void storeAndMigrate() {
    migrateTo("77");
    for (int id = 0; id < CASES.size(); id++) {
      DATABASE.rows(
          """
          INSERT INTO queen.queues (id, tenant, name, namespace, task, options)
          VALUES (%d, gen_random_uuid(), 'q', '', '', '%s') RETURNING 1\
          """
              .formatted(id, CASES.get(id).stored()));
    }
    migrateTo("latest");
  }

  private static QueueOptions migrated(int id) {
    return OptionsJson.read(
        DATABASE.rows("SELECT options::text FROM queen.queues WHERE id = " + id).getFirst());
  }

  @Test
  void onlyAQueueWithTheOptionsOfAPushGetsTheNewDefaults() {
    for (int id = 0; id < CASES.size(); id++) {
      var now = migrated(id);
      assertEquals(
          CASES.get(id),
          new Case(
              CASES.get(id).stored(),
              now.ttl(),
              now.retryLimit(),
              now.retryDelay(),
              now.retryDelayMax(),
              now.unansweredMax()));
    }
  }

  @Test
  void retriesThatNobodyHasSetStillFollowLaterChanges() {
    var shared = migrated(7);
    var stored = Json.mapper().<ObjectNode>valueToTree(shared);
    var withTarget = OptionsJson.read(stored.setAll(json(TARGET)).toString());
    assertEquals(List.of(12, 5000, 3_600_000), retries(withTarget));
    var withMax = OptionsJson.apply(shared, json("'retryDelayMax':9000"), false);
    assertEquals(List.of(3, 1000, 9000), retries(withMax));
    var reset = OptionsJson.apply(shared, json("'retryDelay':null"), false);
    assertEquals(List.of(10, 1000, 60_000), retries(reset));

    var targeted = Json.mapper().<ObjectNode>valueToTree(migrated(CASES.size() - 1));
    var withoutTarget = OptionsJson.read(targeted.putNull("target").toString());
    assertEquals(List.of(10, 1000, 60_000), retries(withoutTarget));
  }

  private static List<Integer> retries(QueueOptions options) {
    return List.of(options.retryLimit(), options.retryDelay(), options.retryDelayMax());
  }

  @Test
  void everyQueueKeepsItsModeWhoeverPopsIt() {
    for (int id = 0; id < CASES.size(); id++) {
      assertEquals(
          CASES.get(id).stored().path("delivery").asString("span"),
          migrated(id).delivery().toString());
      assertTrue(migrated(id).hasMode());
    }
  }

  @Test
  void aQueueWithTheOptionsOfAPushStaysDeclarable() {
    var ofAPush = QueueOptions.defaults(QueueOptions.LEASE_TIME_IMPLICIT_SECONDS);
    assertEquals(
        List.of(),
        DeclareRules.differingAsStored(OptionsJson.retaining(ofAPush, 900), migrated(0)));
    assertEquals(List.of(), DeclareRules.differingAsStored(ofAPush, migrated(1)));
  }
}
