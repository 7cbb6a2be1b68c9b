package dev.queencell.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.ServerSetup;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestSeed;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Draws invitations, resets, removals, promotions and closings among five people, first without
 * mail and then with it. Admins often keep the links that they are shown, and everybody keeps every
 * session.
 *
 * <p>The model knows no accounts. Whichever session a person holds, the person reaches a cluster
 * only with the role of the person's own address, and nobody reaches a closed tenant. The
 * operator's invitation always lets the owner of an address in.
 */
class AccessModelIT extends FrontFixture {
  private record Session(String person, Visitor browser) {}

  /** A link in a person's hands; a reset link has no role. */
  private record Link(String holder, String url, Seat seat, String role) {}

  private record Seat(String email, String cluster) {}

  private static final long SEED = TestSeed.get();
  private static final int STEPS = Integer.getInteger("queencell.steps", 120);
  private static final List<String> PEOPLE =
      List.of("ann@acme.test", "vic@acme.test", "eve@other.test", "bob@new.test", "kim@new.test");
  private static final List<String> CLUSTERS = List.of("acme", "acme-2", "other");
  private static final Pattern LINK = Pattern.compile("#[0-9a-f]{64}");

  private final Random random = new Random(SEED);
  private final Map<Seat, String> roles = new HashMap<>();
  private final Set<String> closed = new HashSet<>();
  private final List<Session> sessions = new ArrayList<>();
  private final List<Link> links = new ArrayList<>();
  private final List<String> history = new ArrayList<>();
  private final GreenMail smtp = new GreenMail(new ServerSetup(Ports.free(), "127.0.0.1", "smtp"));

  @Test
  void nobodyReachesWhatTheModelDenies() throws Exception {
    state.restartWith("QUEEN_PROXY_OPERATOR_ENABLED", "true");
    roles.put(new Seat("ann@acme.test", "acme"), "admin");
    roles.put(new Seat("vic@acme.test", "acme"), "viewer");
    roles.put(new Seat("eve@other.test", "other"), "admin");
    makeClusters();
    for (var person : PEOPLE.subList(0, 3)) {
      sessions.add(new Session(person, signedIn(person)));
    }
    run(STEPS, "invites", "resets", "takes", "removes", "promotes", "closes");
    smtp.start();
    try {
      state.restartWith(
          Map.of(
              "QUEENCELL_SMTP_HOST",
              "127.0.0.1",
              "QUEENCELL_SMTP_PORT",
              Integer.toString(smtp.getSmtp().getPort()),
              "QUEENCELL_SMTP_TLS",
              "none",
              "QUEENCELL_MAIL_FROM",
              "cell@example.test",
              "QUEEN_PROXY_PUBLIC_URL",
              "https://queues.example.test"));
      run(STEPS / 3, "is mailed");
    } finally {
      smtp.stop();
    }
  }

  /** Goes on beyond the steps until each of the events has happened. */
  private void run(int steps, String... events) throws Exception {
    for (int i = 0; i < steps || !Stream.of(events).allMatch(story()::contains); i++) {
      assertTrue(i < 10 * steps, this::story);
      // The daily limits on links would soon refuse every step.
      state.execute("UPDATE queen_proxy.links SET created_at = now() - interval '2 days'");
      var seat = new Seat(any(PEOPLE), any(CLUSTERS));
      step(seat, random.nextInt(3) == 0 ? "viewer" : "admin");
      while (!links.isEmpty() && random.nextInt(3) > 0) {
        use(links.remove(random.nextInt(links.size())));
      }
      check(seat.cluster(), null);
    }
  }

  private void step(Seat seat, String role) throws Exception {
    var actor = actorOn(seat.cluster());
    if (actor == null) {
      inviteAsOperator(seat);
      return;
    }
    if (closed.contains(tenantOf(seat.cluster()))) {
      reopenOrDelete(actor, seat.cluster());
      return;
    }
    switch (random.nextInt(16)) {
      case 0, 1, 2, 3, 4 -> issue(actor, seat, role);
      case 5, 6, 7 -> issue(actor, seat, null);
      case 8, 9, 10, 11 -> remove(actor, seat);
      case 12 -> promote(seat);
      case 13 -> close(actor, tenantOf(seat.cluster()));
      case 14 -> signIn(any(PEOPLE), seat);
      default -> inviteAsOperator(seat);
    }
  }

  /** Mostly a session of one of the cluster's admins; null if nobody has one. */
  private Session actorOn(String cluster) throws Exception {
    Collections.shuffle(sessions, random);
    for (var session : sessions) {
      if (random.nextInt(25) == 0 || "admin".equals(session.browser().roles().get(cluster))) {
        return session;
      }
    }
    return null;
  }

  private void issue(Session actor, Seat seat, String role) throws Exception {
    var issued =
        role == null
            ? actor.browser().reset(seat.cluster(), seat.email())
            : actor.browser().invite(seat.cluster(), seat.email(), role);
    if (accepted(
        actor,
        seat.cluster(),
        issued,
        role == null ? "resets " + seat : "invites " + seat + " as " + role)) {
      deliver(issued, random.nextInt(3) == 0 ? seat.email() : actor.person(), seat, role)
          .ifPresent(links::add);
    }
  }

  private void inviteAsOperator(Seat seat) throws Exception {
    history.add("the operator names the admin " + seat);
    var issued =
        plane(
            "POST",
            "/clusters/" + seat.cluster() + "/members/invitations",
            "email",
            seat.email(),
            "role",
            "admin");
    var link = deliver(issued, seat.email(), seat, "admin");
    var owner = link.isPresent() ? use(link.get()) : signIn(seat.email(), seat);
    assertEquals("admin", owner.roles().get(seat.cluster()), this::story);
  }

  private Optional<Link> deliver(StateClient.Answer issued, String holder, Seat seat, String role)
      throws Exception {
    if (issued.body().get("mailed").asBoolean()) {
      history.add(seat.email() + " is mailed");
      return Optional.of(new Link(seat.email(), mailedLink(seat.email()), seat, role));
    }
    if (issued.body().hasNonNull("link")) {
      return Optional.of(new Link(holder, issued.text("link"), seat, role));
    }
    roles.put(seat, role);
    return Optional.empty();
  }

  private String mailedLink(String email) throws Exception {
    Await.until(
        "the outbox is sent",
        () ->
            state.count("SELECT count(*) FROM queen_proxy.outbox WHERE mail_at IS NOT NULL") == 0);
    for (var mail : smtp.getReceivedMessages()) {
      var link = LINK.matcher(mail.getContent().toString());
      if (link.find()) {
        assertEquals(email, mail.getHeader("To", ","));
        smtp.purgeEmailFromAllMailboxes();
        return link.group();
      }
    }
    throw new AssertionError("no link was mailed; " + story());
  }

  private Visitor use(Link link) throws Exception {
    var browser = new Visitor(this);
    if (browser.use(link.url(), passwordOf(link.holder())).status() == 200) {
      history.add(
          link.holder()
              + (link.holder().equals(link.seat().email()) ? " uses " : " takes ")
              + link.seat());
      sessions.add(new Session(link.holder(), browser));
      if (link.role() != null && !"admin".equals(roles.get(link.seat()))) {
        roles.put(link.seat(), link.role());
      }
    }
    return browser;
  }

  private Visitor signIn(String person, Seat seat) throws Exception {
    var browser = new Visitor(this);
    if (browser
            .auth(
                "login",
                "email",
                seat.email(),
                "password",
                passwordOf(person),
                "cluster",
                seat.cluster())
            .status()
        == 200) {
      history.add(person + " signs in as " + seat);
      sessions.add(new Session(person, browser));
    }
    return browser;
  }

  private void remove(Session actor, Seat seat) throws Exception {
    var removed =
        actor
            .browser()
            .call("DELETE", "/api/console/members", seat.cluster(), "email", seat.email());
    if (accepted(actor, seat.cluster(), removed, "removes " + seat)) {
      roles.remove(seat);
    }
  }

  /** The right is taken back at once: the model denies an operator nothing. */
  private void promote(Seat seat) throws Exception {
    if (setOperator(seat.email(), true) == 200) {
      history.add("the operator promotes " + seat.email());
      check(seat.cluster(), seat.email());
      setOperator(seat.email(), false);
    }
  }

  private void close(Session actor, String tenant) throws Exception {
    var answer =
        actor
            .browser()
            .auth("leave", "close_tenant", tenant, "password", passwordOf(actor.person()));
    for (var cluster : CLUSTERS) {
      if (tenantOf(cluster).equals(tenant)
          && accepted(actor, cluster, answer, "closes " + cluster)) {
        closed.add(tenant);
      }
    }
  }

  private void reopenOrDelete(Session actor, String cluster) throws Exception {
    var tenant = tenantOf(cluster);
    if (random.nextBoolean()) {
      history.add("the operator deletes " + tenant + " and makes it anew");
      plane("PUT", "/tenants/" + tenant + "/status", "status", "deleting");
      assertEquals(
          200, plane("DELETE", "/tenants/" + tenant + "?force=true").status(), this::story);
      roles.keySet().removeIf(seat -> tenantOf(seat.cluster()).equals(tenant));
      makeClusters();
      closed.remove(tenant);
    } else if (accepted(
        actor,
        cluster,
        actor.browser().call("POST", "/api/console/reopen", cluster),
        "reopens " + tenant)) {
      closed.remove(tenant);
    }
  }

  /** Whether the service accepted a call, which the model allows only to the cluster's admins. */
  private boolean accepted(
      Session actor, String cluster, StateClient.Answer answer, String action) {
    if (answer.status() == 200) {
      history.add(actor.person() + " " + action);
      assertEquals("admin", roles.get(new Seat(actor.person(), cluster)), this::story);
    }
    return answer.status() == 200;
  }

  /** Tries every session on a cluster, and compares the cluster's members with the model's. */
  private void check(String cluster, String operator) throws Exception {
    for (var session : List.copyOf(sessions)) {
      var overview = session.browser().call("GET", "/api/console/overview", cluster);
      if (overview.status() == 401) {
        sessions.remove(session);
      } else if (overview.status() == 200 && !session.person().equals(operator)) {
        var allowed =
            closed.contains(tenantOf(cluster))
                ? null
                : roles.get(new Seat(session.person(), cluster));
        assertTrue(
            "admin".equals(allowed) || overview.text("role").equals(allowed),
            () -> "%s reaches %s; %s".formatted(session.person(), cluster, story()));
      }
    }
    var members = new HashMap<Seat, String>();
    for (var member : plane("GET", "/clusters/" + cluster + "/members").body().get("members")) {
      assertNull(
          members.put(
              new Seat(member.get("email").asString(), cluster), member.get("role").asString()),
          this::story);
    }
    for (var person : PEOPLE) {
      var seat = new Seat(person, cluster);
      assertEquals(roles.get(seat), members.get(seat), () -> seat + "; " + story());
    }
  }

  private void makeClusters() {
    CLUSTERS.forEach(
        cluster ->
            plane("POST", "/bootstrap", "tenant_slug", tenantOf(cluster), "cluster_slug", cluster));
  }

  private String story() {
    return "seed " + SEED + ":\n" + String.join("\n", history);
  }

  private String any(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static String tenantOf(String cluster) {
    return cluster.replace("-2", "");
  }

  private static String passwordOf(String person) {
    return "password of " + person.substring(0, 3);
  }
}
