package dev.queencell.state.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.state.FrontFixture;
import dev.queencell.state.RunningState;
import dev.queencell.state.StateClient;
import dev.queencell.state.StateSchema;
import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the commands of {@code tools/tenant.sh} against a running tenant-state service. */
class TenantCommandIT {
  private record Ran(int code, String out, String err) {
    JsonNode json() {
      return Json.mapper().readTree(out);
    }
  }

  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();
  @RegisterExtension final LoggedErrors errors = LoggedErrors.failTheTest();
  @TempDir Path folder;

  private RunningState state;

  @BeforeEach
  void start() throws Exception {
    state = RunningState.start(DATABASE, Map.of());
    Files.writeString(folder.resolve("token"), StateClient.ADMIN_TOKEN + "\n");
  }

  @AfterEach
  void stop() {
    state.close();
  }

  @Test
  void theDefaultOperatorStaysDisabledAcrossStartsUntilItIsPromotedAgain() throws Exception {
    state.restartWith("QUEEN_PROXY_JWT_SECRET", FrontFixture.SECRET);
    var account =
        Json.object().put("email", "operator@localhost").put("password", "tulip harbour ladder");
    BooleanSupplier start =
        () ->
            state
                .client()
                .put("/api/cp/operators/first", account.toString())
                .body()
                .get("can_login")
                .booleanValue();
    IntSupplier signIn = () -> state.edge("POST", "/api/edge/front/auth/login", account).status();
    assertTrue(start.getAsBoolean());
    assertTrue(run("sign-up", "open").err().contains("default account"));
    assertEquals(2, run("operator", "operator@localhost", "of").code());
    assertEquals(200, signIn.getAsInt());

    run("operator", "operator@localhost", "off", "--keep-passwords");
    assertEquals(401, signIn.getAsInt());
    assertFalse(start.getAsBoolean());
    assertEquals(401, signIn.getAsInt());
    assertFalse(run("sign-up").err().contains("default account"));

    run("operator", "operator@localhost", "on");
    assertTrue(start.getAsBoolean());
    assertEquals(200, signIn.getAsInt());
  }

  @Test
  void aTenantsLifeOnTheCommandLine() throws Exception {
    var made = run("create", "acme", "--plan", "dev", "--email", "ann@acme.test", "--json");
    assertEquals(0, made.code(), made.err());
    var keyId = made.json().get("key_id").stringValue();
    var key = made.json().get("api_key").stringValue();
    assertTrue(key.startsWith("qk_"));
    assertTrue(run("create", "acme").out().contains("there already"));
    assertTrue(
        run("list")
            .out()
            .matches("(?s)slug +status +name +last_activity_at\nacme +active +acme +-\n"),
        "list");
    assertTrue(run("show", "acme").out().contains("dev"));
    assertTrue(run("plans").out().contains("dedicated-s"));
    assertTrue(run("plan", "acme", "pro").out().contains("plan pro"));

    run("override", "acme", "max_queues=3", "max_payload_bytes=unlimited");
    var more = run("override", "acme", "req_burst=9", "max_queues=plan", "--json");
    assertEquals(
        "{\"req_burst\":9,\"max_payload_bytes\":null}", more.json().get("overrides").toString());
    assertEquals(
        "{}", run("override", "acme", "--clear", "--json").json().get("overrides").toString());
    assertTrue(
        run("override", "acme", "req_burst=unlimited")
            .out()
            .contains("in force  {\"req_burst\":200}"));
    assertTrue(run("define-plan", "pro", "req_burst=unlimited").out().contains("unchanged"));
    assertTrue(run("show", "acme").out().contains("{\"req_burst\":200}"));

    run("grace", "acme");
    assertEquals("push_blocked", status());
    run("suspend", "acme");
    assertEquals("suspended", status());
    run("resume", "acme");
    run("block", "acme");
    assertEquals("push_blocked", status());
    run("unblock", "acme");
    assertEquals("active", status());

    var second = run("key", "acme", "--name", "ci", "--scopes", "produce,read", "--json");
    assertEquals(0, second.code(), second.err());
    var rotated = run("rotate", keyId, "--overlap", "60");
    assertTrue(rotated.out().contains("the old one works until 20"), rotated.out());
    run("revoke", second.json().get("id").stringValue());
    var keys = run("keys", "acme");
    assertEquals(4, keys.out().lines().count(), keys.out());
    assertFalse(keys.out().contains(key));
    var grant = "[{\"queue\":\"orders.*\",\"ops\":[\"produce\"]}]";
    assertEquals(0, run("key", "acme", "--grants", grant).code());
    assertTrue(run("keys", "acme").out().contains("\"queue\":\"orders.*\""));
    assertEquals(1, run("key", "acme", "--grants", grant, "--scopes", "read").code());
    assertTrue(run("key", "acme", "--grants", "orders").err().contains("--grants takes JSON"));
    var demoted = run("member", "acme", "ann@acme.test", "viewer");
    assertEquals(1, demoted.code());
    assertTrue(demoted.err().contains("last admin"), demoted.err());
    assertTrue(run("members", "acme").out().contains("ann@acme.test  admin"));
    Files.writeString(folder.resolve("bob.txt"), "a password of the test\n");
    var bob = folder.resolve("bob.txt").toString();
    assertEquals(0, run("user", "acme", "bob@acme.test", "--password-file", bob).code());
    assertEquals(0, run("member", "acme", "bob@acme.test", "viewer").code());
    assertTrue(run("members", "acme").out().contains("bob@acme.test  viewer"));
    var again = run("rotate", keyId).out();
    assertTrue(again.contains("the old one works until 20") && again.contains("Z"), again);
    assertEquals(0, run("enforce", "on").code());
    assertTrue(run("audit", "acme").out().contains("api_key_rotated"));
  }

  @Test
  void aPlanIsMadeAndAChangeReachesItsClusters() {
    assertEquals(
        1.7, run("plans", "free", "--json").json().get("single_msgs_per_sec").doubleValue());
    assertTrue(
        run("define-plan", "tiny", "--like", "free", "max_queues=2", "traces=on")
            .out()
            .startsWith("plan tiny made"));
    assertEquals(0, run("create", "acme", "--plan", "tiny").code());
    var feed = state.client().edge("/api/edge/changes").body().get("next").longValue();
    assertEquals(
        "plan tiny unchanged\n",
        run("define-plan", "tiny", "--like", "pro", "max_queues=2", "traces=on").out());
    assertEquals(feed, state.client().edge("/api/edge/changes").body().get("next").longValue());

    run("define-plan", "tiny", "max_req_per_sec=unlimited", "streams=on");
    assertTrue(state.client().edge("/api/edge/changes").body().get("next").longValue() > feed);
    var view = state.client().edge("/api/edge/clusters/by-slug/acme").body();
    assertTrue(view.at("/limits/max_req_per_sec").isNull());
    assertEquals(2, view.at("/limits/max_queues").intValue());
    assertEquals(20, view.at("/limits/max_msgs_per_sec").intValue());
    assertTrue(view.at("/features/traces").asBoolean() && view.at("/features/streams").asBoolean());
    assertEquals(
        "plan_changed",
        state.client().get("/api/cp/audit").body().at("/operations/0/action").asString());

    for (var wrong : List.of("max_queues=-1", "max_cues=1", "kv=3")) {
      assertEquals(1, run("define-plan", "other", "--like=free", wrong).code(), wrong);
    }
    for (var model : List.of("absent", "other")) {
      assertEquals(1, run("define-plan", "other", "--like", model).code(), model);
    }
    assertEquals(1, run("define-plan", "none", "--like", "free").code());
    assertEquals(1, run("plans", "other").code());
  }

  @Test
  void listsAreSearchedSortedAndPaged() {
    // A cell whose broker is away.
    run("cell", "bench", "http://127.0.0.1:" + Ports.free());
    List.of("acme", "globex", "initech")
        .forEach(slug -> run("create", slug, "--name", "The " + slug));
    var first = run("list", "--rows", "2");
    assertEquals(3, first.out().lines().count());
    assertTrue(first.err().contains("--after globex"), first.err());
    assertEquals(
        List.of("initech"),
        run("list", "--after", "globex", "--json").json().findValuesAsString("slug"));
    assertEquals(
        List.of("globex"),
        run("list", "--search", "HE GL", "--json").json().findValuesAsString("slug"));
    assertEquals(
        List.of(), run("list", "--search", "%", "--json").json().findValuesAsString("slug"));

    var id = run("show", "initech", "--json").json().at("/clusters/0/id").stringValue();
    state.client().report(id, Json.object().put("retained_bytes", 2_000_000_000).put("full", true));
    var top = run("top", "--rows", "2", "--json").json();
    assertEquals(List.of("initech", "acme"), top.findValuesAsString("tenant"));
    assertEquals("storage", top.at("/standings/0/push_block").stringValue());
    assertTrue(
        top.at("/standings/0/backlog").isNull(), "no broker answers, so the backlog is unknown");
    assertEquals(
        List.of("globex"),
        run("top", "--offset", top.get("next_offset").asString(), "--json")
            .json()
            .findValuesAsString("tenant"));
    assertEquals(1, run("top", "--troubled", "--json").json().get("total").intValue());
    assertEquals(1, run("top", "--sort", "tenant; SELECT 1").code());
  }

  @Test
  void anInvoicesNumbersAreATable() {
    var cluster = state.tenant("acme");
    var minute = Instant.now().truncatedTo(ChronoUnit.MINUTES).toString();
    state.usage(UUID.randomUUID(), List.of(RunningState.row(cluster, minute, "push", 1234)));
    var month = minute.substring(0, "2026-11".length());
    var table = run("usage", "acme", "--month", month);
    assertTrue(table.out().contains("messages 1234"), table.out());
    assertTrue(table.out().contains("op_class  reqs  msgs  bytes_in  bytes_out"), table.out());
    assertTrue(table.out().contains("push         1  1234     12340          5"), table.out());
    assertEquals(1234, run("usage", "acme", "--json").json().at("/clusters/0/msgs").intValue());
  }

  @Test
  void mistakesAreNamedAndDistinguishedFromRefusals() {
    for (var wrong :
        List.of(
            List.of("nonsense"),
            List.of(),
            List.of("show"),
            List.of("list", "more"),
            List.of("list", "--nope", "x"),
            List.of("rotate", "x", "--overlap", "soon"),
            List.of("override", "acme"),
            List.of("enforce", "maybe"),
            List.of("delete", "acme"))) {
      state.tenant("acme");
      var ran = run(wrong.toArray(String[]::new));
      assertEquals(2, ran.code(), wrong + ran.err());
      assertTrue(ran.err().contains("tenant.sh -h"), ran.err());
      assertEquals("", ran.out());
    }
    var unknown = run("show", "nobody");
    assertEquals(1, unknown.code());
    assertTrue(unknown.err().contains("tenant_unknown"), unknown.err());
    assertEquals(1, run("plan", "acme", "gold").code());
    assertEquals(1, run("rotate", "00000000-0000-0000-0000-000000000009").code());
    var deleted = run("delete", "acme", "--yes", "--force");
    assertEquals(0, deleted.code());
    assertTrue(deleted.out().contains("acme is deleted, with 1 cluster\n"), deleted.out());
    assertEquals(1, run("show", "acme").code());
  }

  @Test
  void aTenantThatIsGoneCanBeDeletedAgain() {
    state.tenant("acme");
    assertEquals(0, run("delete", "acme", "--yes", "--force").code());
    for (var options : List.of(List.of("--yes"), List.of("--yes", "--force"))) {
      var words = Stream.concat(Stream.of("delete", "acme"), options.stream());
      var again = run(words.toArray(String[]::new));
      assertEquals(0, again.code(), again.err());
      assertTrue(again.out().contains("already deleted"), again.out());
    }
    assertFalse(run("delete", "acme", "--yes", "--json").json().get("existed").asBoolean());
    assertEquals(1, run("purge", "acme", "--yes").code(), "there is nothing to purge");
  }

  @Test
  void aRoleForAnUnknownAccountSaysWhatIsUnknownAndWhatToDo() {
    state.tenant("acme");
    var refused = run("member", "acme", "carol@acme.test", "viewer");
    assertEquals(1, refused.code());
    assertTrue(
        refused
            .err()
            .contains(
                "carol@acme.test has no account in tenant 'acme'; create it first:"
                    + " tools/tenant.sh user acme carol@acme.test"),
        refused.err());
    assertEquals(0, run("user", "acme", "carol@acme.test").code());
    var roleless = run("member", "acme", "carol@acme.test", "none");
    assertTrue(roleless.err().contains("has no role on this cluster"), roleless.err());
    assertEquals(0, run("member", "acme", "carol@acme.test", "viewer").code());
  }

  @Test
  void longTermsOfServiceAreOfferedWholeAndLongerOnesAreRejectedWithTheLimit() throws Exception {
    state.restartWith("QUEEN_PROXY_JWT_SECRET", FrontFixture.SECRET);
    var terms = "§".repeat(30_000);
    var file = Files.writeString(folder.resolve("terms.txt"), terms);
    var accepted = run("sign-up", "open", "--terms-file", file.toString());
    assertEquals(0, accepted.code(), accepted.err());

    Files.writeString(file, terms + ".");
    var rejected = run("sign-up", "--terms-file", file.toString());
    assertEquals(1, rejected.code());
    assertTrue(rejected.err().contains("30000 characters"), rejected.err());
    var offer = state.client().edge("/api/edge/front/auth/sign-up");
    assertEquals(terms, offer.body().get("terms").asString());
  }

  @Test
  void theSignUpIsSetAndAccountsAreListedAndDeleted() throws Exception {
    state.restartWith("QUEEN_PROXY_JWT_SECRET", FrontFixture.SECRET);
    assertTrue(run("sign-up").out().startsWith("mode     off\n"));
    assertEquals(2, run("sign-up", "--new-code").code());
    assertEquals(1, run("sign-up", "ajar").code());
    var terms =
        Files.writeString(folder.resolve("terms.txt"), "Be kind.\nPay nothing.\n").toString();
    assertTrue(run("sign-up", "--terms-file", terms + "x").err().contains("x: no such file"));
    var first = run("sign-up", "code", "--plan", "dev", "--terms-file", terms, "--json").json();
    var changed = run("sign-up", "--per-day", "5").out();
    assertEquals(
        "mode     code\nplan     dev\nper_day  5\nterms    Be kind.\nPay nothing.\n", changed);
    var url = state.text("SELECT base_url FROM queen_proxy.cells");
    assertTrue(run("sign-up").err().contains("cell bench %s --capacity N".formatted(url)));
    var second = run("sign-up", "--new-code", "--json").json();
    for (var rules : List.of(first, second)) {
      var body = Json.object().put("email", "new@new.test").set("code", rules.get("code"));
      var asked = state.edge("POST", "/api/edge/front/auth/sign-up", body);
      assertEquals(rules.equals(second) ? 200 : 403, asked.status());
    }
    var request = run("sign-up").out().lines().toList().getLast().split(" +", -1);
    assertEquals("new@new.test", request[1]);
    assertTrue(run("sign-up-link", request[0]).out().startsWith("/console/link#"));

    run("create", "acme", "--email", "ann@acme.test");
    run("user", "acme", "bob@acme.test");
    assertTrue(run("users", "acme").out().contains("bob@acme.test  {}"));
    assertTrue(run("delete-user", "ann@acme.test").err().contains("last admin"));
    assertEquals("bob@acme.test is deleted\n", run("delete-user", "bob@acme.test").out());
    assertEquals(0, run("delete-user", "bob@acme.test").code());
    assertFalse(run("users", "acme").out().contains("bob@"));
  }

  @Test
  void aNewPlanNeedsAModelAndOnlyAnUnusedPlanIsDeleted() {
    var mistyped = run("define-plan", "fre", "max_queues=2");
    assertEquals(1, mistyped.code());
    assertTrue(mistyped.err().contains("there is no plan 'fre'; to create it"), mistyped.err());
    assertEquals(0, run("define-plan", "fre", "--like", "none", "max_queues=2").code());
    var made = state.client().put("/api/cp/plans/fre", "{}").body();
    assertEquals(2, made.get("max_queues").intValue());
    assertTrue(made.get("max_retained_bytes").isNull());
    assertEquals("plan fre deleted\n", run("delete-plan", "fre").out());
    assertEquals("there is no plan 'fre'\n", run("delete-plan", "fre").out());
    run("create", "acme", "--plan", "dev");
    run("sign-up", "--plan", "pro");
    assertTrue(run("delete-plan", "dev").err().contains("is in use"));
    assertTrue(run("delete-plan", "pro").err().contains("the sign-up uses"));
    assertTrue(run("delete-plan", "free").err().contains("is a default"));
  }

  @Test
  void aTenantIsFoundByAnAddressAndKeepsItsContactAndTermsWhenDeleted() throws Exception {
    state.takeBrokerAway();
    state.restartWith("QUEEN_PROXY_JWT_SECRET", FrontFixture.SECRET);
    state.restartWith("QUEEN_PROXY_PUBLIC_URL", "https://queues.example.test");
    assertTrue(
        run("create", "other", "--email", "eve@other.test")
            .out()
            .contains("'https://queues.example.test/api/v1/push'"));
    state.client().put("/api/cp/sign-up", "{\"mode\": \"open\", \"terms\": \"first terms\"}");
    state.edge("POST", "/api/edge/front/auth/sign-up", Json.object().put("email", "ann@acme.test"));
    var rules =
        state.client().put("/api/cp/sign-up", "{\"mode\": \"open\", \"terms\": \"later terms\"}");
    var link = run("sign-up-link", rules.body().at("/waiting/0/id").stringValue()).out().strip();
    var requests = state.client().get("/api/cp/sign-up").body();
    assertEquals(0, requests.get("waiting").size(), "a script would end the link with another");
    assertEquals("ann@acme.test", requests.at("/shown/0/email").stringValue());
    var body =
        Json.object()
            .put("token", link.split("#", -1)[1])
            .put("name", "Acme")
            .put("password", "tulip harbour ladder");
    var slug = state.edge("POST", "/api/edge/front/auth/link", body).text("cluster");
    assertEquals(
        List.of(slug),
        run("list", "--search", "Ann@acme.test", "--json").json().findValuesAsString("slug"));
    assertEquals(
        List.of(slug),
        run("top", "--search", "ann@acme.test", "--json").json().findValuesAsString("tenant"));

    run("delete", slug, "--yes", "--force");
    var found = run("find", "ann@acme.test", "--json").json();
    assertEquals(List.of("deleted"), found.findValuesAsString("status"));
    assertEquals("first terms", found.at("/records/0/accepted_terms/text").stringValue());
    assertTrue(run("find", slug).out().contains("ann@acme.test"));
    var csv = run("export").out();
    assertTrue(csv.contains(",\"ann@acme.test\",") && csv.contains(",\"eve@other.test\","), csv);
  }

  private String status() {
    return state.client().edge("/api/edge/clusters/by-slug/acme").text("status");
  }

  private Ran run(String... words) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var all =
        Stream.concat(
                Stream.of(
                    "--state-url",
                    "http://127.0.0.1:" + state.port(),
                    "--admin-token-file",
                    folder.resolve("token").toString()),
                Stream.of(words))
            .toArray(String[]::new);
    int code =
        TenantCommand.run(
            all,
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8));
    return new Ran(
        code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }
}
