package dev.queencell.state.session;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.Ids;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.control.Passwords;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.Target;
import dev.queencell.state.control.Users;
import dev.queencell.state.session.SessionTokens.Claims;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.node.ObjectNode;

/**
 * Who somebody is and what they may do on a cluster now. A token only names a user; whether the
 * session was ended, the account still is there, and which role it has is looked up each time.
 *
 * <p>Checking a password is slow on purpose, so only a few are checked at once and an address may
 * only try so often. Thread-safe.
 */
public final class Sessions {
  /**
   * How sessions work here.
   *
   * @param tokens nothing when no key is set: then there are no sessions
   * @param life of a session
   * @param operators whether the operator bit counts
   */
  public record Rules(Optional<SessionTokens> tokens, Duration life, boolean operators) {}

  /** A person with a live session; the claims are those of the session's token. */
  public record Person(Claims claims, Account account, boolean operator) {
    public UUID id() {
      return claims.userId();
    }
  }

  /** A person's row. */
  public record Account(UUID tenantId, String tenantSlug, String email, boolean isOperator) {}

  /** A cluster that a person acts on, and the role there. */
  public record Acting(UUID clusterId, String role) {}

  /** The life of a bearer token for a page's scripts. */
  public static final Duration BEARER_LIFE = Duration.ofMinutes(15);

  /** Passwords checked at once: each takes a CPU for some 50 ms, which a small cell lacks then. */
  private static final int CHECKS_MAX = Runtime.getRuntime().availableProcessors() > 2 ? 2 : 1;

  private static final int CHECK_WAIT_SECONDS = 5;
  private static final int RETRY_AFTER_SECONDS = (int) LoginThrottle.WINDOW.toSeconds();

  /**
   * The hash for an unknown email, whose check must take as long as a known one's. It has as many
   * rounds as real hashes; computing it here would take a tenth of the service's start.
   */
  private static final String NOBODYS_HASH =
      "$2a$10$LkmhciUs/JlEENdbY8lvd.vEu9r1PU3fLFpdSopUwd06fYZGnEoHS";

  private final Ledger ledger;
  private final Rules rules;
  private final InstantSource clock;
  private final LoginThrottle throttle = new LoginThrottle();
  private final LoginThrottle linkThrottle = new LoginThrottle();
  private final Semaphore checks = new Semaphore(CHECKS_MAX, true);

  public Sessions(Ledger ledger, Rules rules, InstantSource clock) {
    this.ledger = ledger;
    this.rules = rules;
    this.clock = clock;
  }

  /** Whether there are sessions at all. */
  public Optional<SessionTokens> tokens() {
    return rules.tokens();
  }

  public Duration life() {
    return rules.life();
  }

  /**
   * Checks a password; answers a token.
   *
   * @param client the address that tries
   * @throws HttpProblem 429 {@code rate_limited}, 401 {@code unauthorized}, 503 {@code
   *     not_configured}
   */
  public String login(String client, String email, String password) throws InterruptedException {
    var tokens = minting();
    var login =
        check(client, email, password)
            .orElseThrow(() -> Refusal.unauthorized("wrong email or password"));
    return tokens.mint(
        login.id(), clock.instant(), rules.life(), Optional.empty(), login.passwordAtMs());
  }

  /**
   * Replaces a person's password, which ends all sessions of the person; answers a new token.
   * Counts as an attempt to log in.
   *
   * @throws HttpProblem 403 {@code forbidden} for a wrong present password, 400 for an unusable new
   *     one, 429 {@code rate_limited}
   */
  public String changePassword(String client, Person person, String present, String wanted)
      throws InterruptedException {
    var tokens = minting();
    var email = person.account().email();
    var login = prove(client, person, present);
    var hash = Users.hash(wanted);
    long passwordAtMs = ledger.write(tx -> Passwords.change(tx, email, login, hash));
    return tokens.mint(person.id(), clock.instant(), rules.life(), Optional.empty(), passwordAtMs);
  }

  /** Checks a person's password once more, as an attempt to log in; 403 for a wrong one. */
  public Users.Login prove(String client, Person person, String password)
      throws InterruptedException {
    return check(client, person.account().email(), password)
        .orElseThrow(() -> Refusal.forbidden("the present password is wrong"));
  }

  /** The account that a password opens; an unknown email takes as long as a wrong password. */
  private Optional<Users.Login> check(String client, String email, String password)
      throws InterruptedException {
    if (!throttle.admit(client, clock.instant())) {
      throw new HttpProblem(
          429, "too many attempts to log in; wait a minute", "rate_limited", RETRY_AFTER_SECONDS);
    }
    var login = ledger.read(tx -> tx.one("sessions/login", Users.Login.class, email));
    var hash = login.map(Users.Login::passwordHash).orElse(NOBODYS_HASH);
    return matches(password, hash) ? login : Optional.empty();
  }

  /** A token for an account whose one-time link was just used. */
  public String open(Users.Login login) {
    return minting()
        .mint(login.id(), clock.instant(), rules.life(), Optional.empty(), login.passwordAtMs());
  }

  /** Counts a call that asks for a link or uses one; answers the network under which it counts. */
  public String admitForLink(String client) {
    minting();
    if (!linkThrottle.admit(client, clock.instant())) {
      throw new HttpProblem(
          429, "too many attempts; wait a minute", "rate_limited", RETRY_AFTER_SECONDS);
    }
    return LoginThrottle.counted(client);
  }

  /** A bearer for a page's scripts, good for one cluster or for all. */
  public String bearer(Person person, Optional<UUID> cluster) {
    return minting()
        .mint(
            person.id(),
            clock.instant(),
            BEARER_LIFE,
            cluster.map(UUID::toString),
            person.claims().passwordAtMs());
  }

  /** The person of a token; 401 with the given text when there is no live session. */
  public Person person(Optional<String> token, String refusal) {
    return token
        .flatMap(text -> rules.tokens().flatMap(tokens -> tokens.verify(text, clock.instant())))
        .flatMap(claims -> ledger.read(tx -> lookUp(tx, claims)))
        .orElseThrow(() -> Refusal.unauthorized(refusal));
  }

  private Optional<Person> lookUp(Tx tx, Claims claims) throws SQLException {

    return tx.one(
            "sessions/person", Account.class, claims.userId(), claims.passwordAtMs(), claims.jti())
        .map(account -> new Person(claims, account, rules.operators() && account.isOperator()));
  }

  /** Ends a session; the edge hears of it. */
  public void end(Person person) {
    var claims = person.claims();
    var jti = claims.jti();
    ledger.change(
        tx -> {
          if (tx.change("sessions/revoke", jti, claims.expiresAt().toString()) > 0) {
            var session = Target.inTenant(person.account().tenantId(), jti);
            tx.auditUserIfRoom(person.id(), session, "session_ended");
            tx.sessionEnded(jti);
          }
        });
  }

  /**
   * The clusters that somebody has a role on, by id, slug and role.
   *
   * @param host the cluster that the host names, which an operator's list begins with
   * @param operatorRowsMax of all clusters, which an operator has a role on
   */
  public List<ObjectNode> clusters(Person person, Optional<UUID> host, int operatorRowsMax) {
    return person.operator()
        ? ledger.rows(
            "sessions/clusters_of_operator",
            host.orElse(null),
            person.account().tenantId(),
            operatorRowsMax)
        : ledger.rows("sessions/clusters_of_user", person.id(), Ledger.ROWS_MAX);
  }

  /**
   * Decides what a person may do.
   *
   * @param host the cluster that the host names
   * @param act slug or id of another one to act on
   * @param shared whether the host serves several clusters
   * @throws HttpProblem 403 {@code forbidden}
   */
  public Acting act(Person person, Optional<UUID> host, Optional<String> act, boolean shared) {
    var named = act.or(() -> shared ? person.claims().cluster() : host.map(UUID::toString));
    if (named.isEmpty()) {
      throw Refusal.forbidden(
          "this host serves several clusters; name one with x-queen-act-cluster");
    }
    var statement = Ids.isUuid(named.get()) ? "sessions/role_by_id" : "sessions/role_by_slug";
    var found = ledger.read(tx -> tx.one(statement, Acting.class, person.id(), named.get()));
    if (found.isEmpty() || (found.get().role() == null && !person.operator())) {
      throw Refusal.forbidden("no such cluster, or no role on it");
    }
    var clusterId = found.get().clusterId();
    var only = person.claims().cluster();
    if (only.isPresent() && !only.get().equals(clusterId.toString())) {
      throw Refusal.forbidden("token not valid for this cluster");
    }
    return person.operator() ? new Acting(clusterId, "admin") : found.get();
  }

  private boolean matches(String password, String hash) throws InterruptedException {
    if (!checks.tryAcquire(CHECK_WAIT_SECONDS, TimeUnit.SECONDS)) {
      throw new HttpProblem(
          429, "too many attempts to log in at once", "rate_limited", CHECK_WAIT_SECONDS);
    }
    try {
      return Users.matches(password, hash);
    } finally {
      checks.release();
    }
  }

  private SessionTokens minting() {
    return rules.tokens().filter(SessionTokens::canMint).orElseThrow(Sessions::notConfigured);
  }

  private static HttpProblem notConfigured() {
    return new HttpProblem(503, "this cell has no key to sign sessions with", "not_configured");
  }
}
