package dev.queencell.state.features.signup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.ServerSetup;
import dev.queencell.state.FrontFixture;
import dev.queencell.state.StateClient;
import dev.queencell.state.Visitor;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestSeed;
import dev.queencell.testsupport.TestSize;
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
 * Tests access rules over random invitations, password resets, removals, promotions and tenant
 * closings among five users, first without mail and then with it. Admins often keep the links that
 * they are shown, and everybody keeps every session.
 *
 * <p>The model tracks people, not accounts. Whichever session or password a person holds, the
 * person reaches a cluster only with the role of the person's own address or as an operator, and
 * only operators reach a closed tenant. An invitation with the admin token always lets the owner of
 * an address in. No member can lock all admins out, make a person join unasked, or demote an admin
 * by inviting them.
 *
 * <p>Uniform draws would seldom test a rule, so most steps follow up on a link that somebody has
 * kept.
 */
class AccessModelIT extends FrontFixture {
  /** A person's browser, with the clusters on which it was admin at the last check. */
  private record Session(String person, Visitor browser, Set<String> adminOf) {
    Session(String person, Visitor browser) {
      this(person, browser, new HashSet<>());
    }
  }

  /** An invitation or password reset link that a user holds; a reset link has no role. */
  private record Link(String holder, String url, Seat seat, String role) {
    boolean isKept() {
      return !holder.equals(seat.email());
    }
  }

  private record Seat(String email, String cluster) {}

  private static final long SEED = TestSeed.get();
  private static final int STEPS = Integer.getInteger("queencell.steps", TestSize.of(60, 160));
  private static final List<String> PEOPLE =
      List.of("ann@acme.test", "vic@acme.test", "eve@other.test", "bob@new.test", "kim@new.test");
  private static final List<String> CLUSTERS = List.of("acme", "acme-2", "other");
  private static final Pattern LINK = Pattern.compile("#[0-9a-f]{64}");

  private final Random random = new Random(SEED);
  private final Map<Seat, String> roles = new HashMap<>();
  private final Set<String> closed = new HashSet<>();

  /**
   * Addresses whose link an operator's session was shown; that operator may hold the verified
   * account.
   */
  private final Set<String> shownToOperators = new HashSet<>();

  /** The links that were used by somebody other than the owner of their address. */
  private final List<Link> taken = new ArrayList<>();

  private final List<Session> sessions = new ArrayList<>();
  private final List<Link> links = new ArrayList<>();
  private final List<String> history = new ArrayList<>();
  private final GreenMail smtp = new GreenMail(new ServerSetup(Ports.free(), "127.0.0.1", "smtp"));

  /** The one person who is an operator, or null. */
  private String operator;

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
    check();
    run(
        STEPS,
        "invites",
        "resets",
        "takes",
        "removes",
        "promotes",
        "dismisses",
        "closes",
        "leaves",
        "must stay");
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
      run(STEPS / 5, "is mailed");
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
      int happened = history.size();
      var seat = new Seat(any(PEOPLE), any(CLUSTERS));
      var kept = Stream.concat(taken.stream(), links.stream().filter(Link::isKept)).toList();
      if (closed.contains(tenantOf(seat.cluster()))) {
        reopenOrDelete(seat.cluster());
      } else if (kept.isEmpty() || random.nextBoolean()) {
        step(seat);
      } else {
        followUp(any(kept));
      }
      while (!links.isEmpty() && random.nextBoolean()) {
        use(links.remove(random.nextInt(links.size())));
      }
      if (history.size() > happened) {
        check();
        checkMembers(seat.cluster());
      }
    }
  }

  private void step(Seat seat) throws Exception {
    var actor = actorOn(seat.cluster());
    if (actor == null) {
      inviteAsOperator(seat);
      return;
    }
    switch (random.nextInt(16)) {
      case 0, 1, 2, 3, 4, 5 -> issue(actor, seat, random.nextInt(3) == 0 ? "viewer" : "admin");
      case 6, 7, 8, 9, 10 -> issue(actor, seat, null);
      case 11, 12 -> remove(actor, seat);
      case 13 -> toggleOperator(actor.person());
      case 14 -> close(actor, tenantOf(seat.cluster()));
      default -> inviteAsOperator(seat);
    }
  }

  /**
   * Gives a kept link's address more rights, or its holder fewer, or lets the holder use the
   * account.
   */
  private void followUp(Link link) throws Exception {
    var seat = link.seat();
    var elsewhere = new Seat(seat.email(), any(CLUSTERS));
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> dismiss(link.holder(), seat.cluster());
      case 3, 4 -> setRole(elsewhere, "admin");
      case 5 -> inviteAsOperator(elsewhere);
      case 6 -> toggleOperator(seat.email());
      case 7, 8 -> handOver(link);
      default ->
          issue(
              new Session(link.holder(), signIn(link.holder(), seat)),
              new Seat(any(PEOPLE), seat.cluster()),
              "admin");
    }
  }

  /**
   * Takes away a person's highest right, after which the person tries every password that they have
   * set.
   */
  private void dismiss(String person, String cluster) throws Exception {
    if (person.equals(operator)) {
      toggleOperator(person);
    } else {
      setRole(new Seat(person, cluster), random.nextBoolean() ? null : "viewer");
    }
    for (var link : List.copyOf(taken)) {
      if (link.holder().equals(person) && signIn(person, link.seat()).roles().isEmpty()) {
        taken.remove(link);
      }
    }
  }

  /** With the admin token; null removes the member. */
  private void setRole(Seat seat, String role) {
    var path = "/clusters/" + seat.cluster() + "/members";
    var response =
        role == null
            ? plane("DELETE", path, "email", seat.email())
            : plane("PUT", path, "email", seat.email(), "role", role);
    if (response.status() == 200) {
      history.add("the operator sets " + seat + " to " + role);
      roles.compute(seat, (_, _) -> role);
    }
  }

  /** Mostly a session of one of the cluster's admins; null if nobody has one. */
  private Session actorOn(String cluster) {
    Collections.shuffle(sessions, random);
    for (var session : sessions) {
      if (random.nextInt(25) == 0 || session.adminOf().contains(cluster)) {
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
      if (actor.person().equals(operator)) {
        shownToOperators.add(seat.email());
      }
      boolean wasMember = isInTenant(seat);
      boolean wasAdmin = "admin".equals(roles.get(seat));
      deliver(issued, random.nextInt(4) == 0 ? seat.email() : actor.person(), seat, role)
          .ifPresent(links::add);
      assertEquals(wasMember, isInTenant(seat), () -> "joined unasked; " + story());
      assertTrue(!wasAdmin || "admin".equals(roles.get(seat)), () -> "demoted; " + story());
    }
  }

  private void inviteAsOperator(Seat seat) throws Exception {
    history.add("the operator names the admin " + seat);
    if (shownToOperators.contains(seat.email())) {
      plane("PUT", "/users/password", "email", seat.email(), "password", passwordOf(seat.email()));
    }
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

  private Optional<Link> deliver(StateClient.Response issued, String holder, Seat seat, String role)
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
      history.add(link.holder() + (link.isKept() ? " takes " : " uses ") + link.seat());
      sessions.add(new Session(link.holder(), browser));
      taken.removeIf(earlier -> earlier.seat().equals(link.seat()));
      if (link.isKept()) {
        taken.add(link);
      }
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
    var browser = actor.browser();
    var account = browser.call("GET", "/auth/me", null).body().at("/user/email").asString("");
    var managed = CLUSTERS.stream().filter(this::hasAdminWithPassword).toList();
    var removed =
        browser.call("DELETE", "/api/console/members", seat.cluster(), "email", seat.email());
    if (account.equals(seat.email()) && removed.status() == 200) {
      history.add(actor.person() + " leaves " + seat);
      roles.remove(seat);
    } else if (accepted(actor, seat.cluster(), removed, "removes " + seat)) {
      roles.remove(seat);
    } else if (removed.error().contains("sign in")) {
      history.add(seat + " must stay");
    }
    assertTrue(
        managed.stream().allMatch(this::hasAdminWithPassword), () -> "locked out; " + story());
  }

  private boolean hasAdminWithPassword(String cluster) {
    return plane("GET", "/clusters/" + cluster + "/members")
        .body()
        .get("members")
        .valueStream()
        .anyMatch(one ->
            one.get("role").asString().equals("admin") && one.get("has_password").asBoolean());
  }

  /** The holder of a kept link removes all other admins but the link's account, and leaves. */
  private void handOver(Link link) throws Exception {
    var own = new Seat(link.holder(), link.seat().cluster());
    var actor = new Session(link.holder(), signIn(link.holder(), own));
    for (var person : PEOPLE) {
      var seat = new Seat(person, own.cluster());
      if ("admin".equals(roles.get(seat)) && !seat.equals(own) && !seat.equals(link.seat())) {
        remove(actor, seat);
      }
    }
    remove(actor, own);
  }

  private boolean isInTenant(Seat seat) {
    return CLUSTERS.stream()
        .filter(cluster -> tenantOf(cluster).equals(tenantOf(seat.cluster())))
        .anyMatch(cluster -> roles.containsKey(new Seat(seat.email(), cluster)));
  }

  /**
   * Dismisses the operator, or promotes an address while there is none: the model denies an
   * operator nothing.
   */
  private void toggleOperator(String email) {
    if (operator != null) {
      history.add("the operator dismisses " + operator);
      setOperator(operator, false);
      operator = null;
    } else if (setOperator(email, true) == 200) {
      history.add("the operator promotes " + email);
      operator = email;
    }
  }

  private void close(Session actor, String tenant) throws Exception {
    var response =
        actor
            .browser()
            .auth("leave", "close_tenant", tenant, "password", passwordOf(actor.person()));
    for (var cluster : CLUSTERS) {
      if (tenantOf(cluster).equals(tenant)
          && accepted(actor, cluster, response, "closes " + cluster)) {
        closed.add(tenant);
      }
    }
  }

  private void reopenOrDelete(String cluster) throws Exception {
    var tenant = tenantOf(cluster);
    var actor = actorOn(cluster);
    if (actor == null || random.nextBoolean()) {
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
      Session actor, String cluster, StateClient.Response response, String action) {
    if (response.status() == 200) {
      history.add(actor.person() + " " + action);
      assertAllowed(actor.person(), cluster, "admin");
    }
    return response.status() == 200;
  }

  private void assertAllowed(String person, String cluster, String role) {
    var allowed = person.equals(operator) ? "admin" : roles.get(new Seat(person, cluster));
    assertTrue(
        "admin".equals(allowed) || role.equals(allowed),
        () -> "%s is %s on %s; %s".formatted(person, role, cluster, story()));
  }

  /** Checks every session's roles, and keeps one session for each person and account. */
  private void check() throws Exception {
    var seen = new HashSet<String>();
    for (var session : List.copyOf(sessions)) {
      var me = session.browser().call("GET", "/auth/me", null);
      session.adminOf().clear();
      for (var cluster : me.body().path("clusters")) {
        var slug = cluster.get("slug").asString();
        var role = cluster.get("role").asString();
        assertAllowed(session.person(), slug, role);
        if (role.equals("admin")) {
          session.adminOf().add(slug);
        }
        if (closed.contains(tenantOf(slug)) && !session.person().equals(operator)) {
          assertEquals(
              403,
              session.browser().call("GET", "/api/console/overview", slug).status(),
              this::story);
        }
      }
      if (me.status() == 401 || !seen.add(session.person() + me.body().get("user"))) {
        sessions.remove(session);
      }
    }
  }

  private void checkMembers(String cluster) {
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
    CLUSTERS.forEach(cluster ->
        plane("POST", "/bootstrap", "tenant_slug", tenantOf(cluster), "cluster_slug", cluster));
  }

  private String story() {
    return "seed " + SEED + ":\n" + String.join("\n", history);
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static String tenantOf(String cluster) {
    return cluster.replace("-2", "");
  }

  private static String passwordOf(String person) {
    return "password of " + person.substring(0, 3);
  }
}
