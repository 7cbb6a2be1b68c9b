package dev.queencell.state.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.token.Sha256;
import dev.queencell.state.RunningState;
import dev.queencell.state.StateClient;
import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.TestDatabase;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the SQS credentials of an API key: who may read them, and what they are derived from. */
class SqsPairsIT {
  private static final String SETTING = "QUEENCELL_SQS_SECRET";
  private static final String SECRET = "sqs-secret-of-the-test";

  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();
  @RegisterExtension final LoggedErrors errors = LoggedErrors.failTheTest();

  private static RunningState state;

  @BeforeAll
  static void start() throws Exception {
    state = RunningState.start(DATABASE, Map.of());
  }

  @BeforeEach
  void haveASecret() {
    state.restartWith(SETTING, SECRET);
  }

  @AfterAll
  static void stop() {
    state.close();
  }

  @Test
  void aNewKeyComesWithAPairThatTheEdgeKnowsAndTheDatabaseDoesNot() throws Exception {
    var made = bootstrap("paired");
    var id = made.get("key_id").stringValue();
    var hash = Sha256.hex(made.get("api_key").stringValue());
    var secret =
        HexFormat.of().formatHex(Sha256.hmac(SECRET.getBytes(UTF_8), "sqs\n" + id + "\n" + hash));

    assertEquals(
        "QK" + id.replace("-", "").toUpperCase(Locale.ROOT),
        made.at("/sqs/access_key_id").stringValue());
    assertEquals(secret, made.at("/sqs/secret_access_key").stringValue());
    assertEquals(hash, byId(id).text("hash"));
    assertEquals(secret, byId(id).text("sqs_secret"));
    assertTrue(state.client().edge("/api/edge/directory").body().toString().contains(secret));
    var rows = state.text("SELECT database_to_xml(true, false, '')::text");
    assertTrue(rows.contains(hash));
    assertFalse(rows.contains(secret) || rows.contains(SECRET));
  }

  @Test
  void aRotatedKeyHasANewPairAndARevokedKeyHasNone() {
    var made = bootstrap("rotated");
    var id = made.get("key_id").stringValue();
    var next = state.client().post("/api/cp/keys/" + id + "/rotate", "{\"overlap_seconds\": 0}");

    var secret = next.body().at("/sqs/secret_access_key").stringValue();
    assertNotEquals(made.at("/sqs/secret_access_key").stringValue(), secret);
    assertEquals(secret, byId(next.text("id")).text("sqs_secret"));
    assertEquals("key_unknown", byId(id).code());
    assertFalse(bootstrap("rotated").has("sqs"), "a repeated call shows no secret");
  }

  @Test
  void anotherSecretEndsAllPairsAndMakesProxiesLoadAnew() {
    var id = bootstrap("renewed").get("key_id").stringValue();
    var before = byId(id).text("sqs_secret");
    var feed = state.feedStart();
    var poll =
        "/api/edge/changes?epoch=%s&after=%s"
            .formatted(feed.get("epoch").stringValue(), feed.get("next"));

    state.restart();
    assertFalse(state.client().edge(poll).body().get("reset").booleanValue());
    state.restartWith(SETTING, "another-secret-of-the-test");
    assertTrue(state.client().edge(poll).body().get("reset").booleanValue());
    assertNotEquals(before, byId(id).text("sqs_secret"));
  }

  @Test
  void withoutASecretThereAreNoPairs() {
    state.restartWith(SETTING, "");
    var made = bootstrap("unpaired");

    assertFalse(made.has("sqs"));
    assertFalse(byId(made.get("key_id").stringValue()).body().has("sqs_secret"));
  }

  @Test
  void everyPlanHasTheFeatureAlsoANewOne() throws Exception {
    assertTrue(state.client().put("/api/cp/plans/own", "{\"like\": \"none\"}").status() < 300);

    assertEquals(
        6, state.count("SELECT count(*) FROM queen_proxy.plans WHERE features->>'sqs' = 'true'"));
  }

  private static JsonNode bootstrap(String slug) {
    var body = "{\"tenant_slug\": \"%s\"}".formatted(slug);
    return state.client().post("/api/cp/bootstrap", body).body();
  }

  private static StateClient.Response byId(String id) {
    return state.client().edge("/api/edge/keys/by-id/" + id);
  }
}
