package dev.queencell.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.storage.journal.LostSession;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * A broker with an encryption key for tests of key-values, timers and streams. Its cache is tiny,
 * so most entries are read from PostgreSQL. A second tenant has a key and a timer of the same
 * names, which must be unchanged at the end.
 */
public final class StateFixture implements AutoCloseable {
  private static final PayloadCipher CIPHER = PayloadCipher.of(List.of("ab".repeat(32)), List.of());

  public final LostSession lostSession = new LostSession();
  public final OwnerEngine engine;
  public final ApiFixture api;
  private final TestDatabase database;
  private final ApiClient neighbour;

  /** Checks every response against the OpenAPI document, and names no tenant. */
  public final ApiClient documented;

  public StateFixture(TestDatabase database) {
    this(database, new Shares(Shares.RESPONSE_BYTES));
  }

  public StateFixture(TestDatabase database, Shares shares) {
    this(database, shares, Host.system());
  }

  public StateFixture(TestDatabase database, Shares shares, Host host) {
    this.database = database;
    engine =
        new EngineSetup(database, 8_000, 1 << 20)
            .with(CIPHER)
            .with(lostSession)
            .with(host)
            .with(shares)
            .withFastRetention()
            .open();
    api = ApiFixture.encrypting(engine, CIPHER);
    documented = OpenApi.checking(api);
    neighbour = tenant();
    neighbour.postOk("kv", "[" + put("k", "'theirs'", "") + "]");
    neighbour.postOk("timers", "[" + schedule("t", Duration.ofDays(7).toMillis(), "theirs") + "]");
  }

  /** A client of a new tenant, whose responses are checked against the OpenAPI document. */
  public ApiClient tenant() {
    return documented.asNewTenant();
  }

  /** A put for ever into the namespace {@code n}; later fields replace earlier ones. */
  public static String put(String key, String value, String more) {
    return "{'op':'put','ns':'n','key':'%s','value':%s,'forever':true%s}"
        .formatted(key, value, more);
  }

  /** A timer of the queue {@code q}, whose payload and transaction id are one text. */
  public static String schedule(String key, long delayMs, String text) {
    return schedule(key, delayMs, text, Json.bytes(text), "");
  }

  public static String schedule(String key, long delayMs, String txn, byte[] payload, String more) {
    return "{'op':'schedule','queue':'q','timerKey':'%s','delayMs':%d,'txn':'%s','payload':'%s'%s}"
        .formatted(key, delayMs, txn, Base64.getEncoder().encodeToString(payload), more);
  }

  /** Some fields of an object, joined by blanks. */
  public static String fields(JsonNode object, String... names) {
    return Stream.of(names)
        .map(name ->
            object.path(name).isString()
                ? object.get(name).stringValue()
                : object.path(name).toString())
        .collect(Collectors.joining(" "))
        .strip();
  }

  /** One field of every element, joined by blanks. */
  public static String each(JsonNode list, String field) {
    return list.valueStream()
        .map(element -> element.path(field).asString("-"))
        .collect(Collectors.joining(" "));
  }

  /** Status and {@code error} of a response. */
  public static String error(ApiResponse response) {
    return response.status() + " " + fields(response.json(), "error");
  }

  /** Cuts all sessions, so that the engine drops its in-memory state. */
  public void reload() {
    long takeovers = engine.stats().takeovers();
    count(
        "pg_stat_activity WHERE CASE WHEN datname = current_database() AND pid <> pg_backend_pid()"
            + " THEN pg_terminate_backend(pid) END");
    Await.until(
        "the engine owns its database again",
        () -> engine.stats().takeovers() > takeovers && engine.role() == Engine.Role.OWNER);
  }

  /** The rows of a tenant's entries for which a condition holds. */
  public long rows(ApiClient client, String condition) {
    return count("queen.entries WHERE tenant = '%s' AND %s".formatted(client.tenant(), condition));
  }

  public long count(String from) {
    return database.number("SELECT count(*) FROM " + from);
  }

  @Override
  public void close() {
    try (api;
        engine) {
      assertEquals("theirs", fields(neighbour.getOk("kv/n/k"), "value"));
      assertEquals("theirs", each(neighbour.getOk("timers/q").get("rows"), "txn"));
      assertEquals(
          0,
          count(
              """
              (SELECT tenant, kind, space, count(*) n, sum(bytes) b FROM queen.entries GROUP BY 1, 2, 3) e
              FULL JOIN queen.entry_spaces s USING (tenant, kind, space)
              WHERE (n, b) IS DISTINCT FROM (entries, bytes)
              """),
          "spaces whose sums are wrong");
    }
  }
}
