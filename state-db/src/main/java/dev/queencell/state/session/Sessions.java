package dev.queencell.state.session;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.Account;
import dev.queencell.state.control.Accounts;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.Ids;
import dev.queencell.state.control.Passwords;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.session.SessionTokens.Claims;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Signs users in and out, and authorises their sessions on clusters (tenants' sets of queues). A
 * token only names a user; whether the session has ended, whether the account still exists, and its
 * role are looked up each time it is checked here.
 *
 * <p>Thread-safe.
 */
public final class Sessions {
  /**
   * The settings of sign-in sessions.
   *
   * @param tokens empty when no signing key is set, which disables sessions
   * @param life the lifetime of a session
   * @param operators whether an account's operator flag takes effect
   */
  public record Rules(Optional<SessionTokens> tokens, Duration life, boolean operators) {}

  /** A user with a live session; the claims are those of the session's token. */
  public record Person(Claims claims, Profile account, boolean operator) {
    public UUID id() {
      return claims.userId();
    }
  }

  /** A signed-in user's tenant, email address and operator flag. */
  public record Profile(UUID tenantId, String tenantSlug, String email, boolean isOperator) {}

  /** The cluster that a user's request acts on, and the user's role there. */
  public record Acting(UUID clusterId, String role) {}

  private static final Logger LOG = LoggerFactory.getLogger(Sessions.class);

  /** The life of a bearer token for a page's scripts. */
  private static final Duration BEARER_LIFE = Duration.ofMinutes(15);

  private static final int RETRY_AFTER_SECONDS = (int) LoginThrottle.WINDOW.toSeconds();

  private final TransactionRunner transactions;
  private final Rules rules;
  private final InstantSource clock;
  private final Credentials credentials;
  private final LoginThrottle linkThrottle = new LoginThrottle();

  public Sessions(TransactionRunner transactions, Rules rules, InstantSource clock) {
    this.transactions = transactions;
    this.rules = rules;
    this.clock = clock;
    this.credentials = new Credentials(transactions, clock);
  }

  public Credentials credentials() {
    return credentials;
  }

  public Instant now() {
    return clock.instant();
  }

  /** Empty when sessions are disabled. */
  public Optional<SessionTokens> tokens() {
    return rules.tokens();
  }

  public Duration life() {
    return rules.life();
  }

  /**
   * Checks a password and any second factor; returns a token.
   *
   * @param client the client's address
   * @param cluster see {@link Credentials#identify}
   * @throws HttpProblem 429 {@code rate_limited}, 401 {@code unauthorized} or {@code
   *     second_factor_required}, 503 {@code not_configured}
   */
  public String login(String client, String email, String password, String code, String cluster)
      throws InterruptedException {
    minting();
    var account = credentials.identify(client, email, password, cluster);
    credentials.requireCode(client, account, code);
    return open(client, account);
  }

  /**
   * Replaces a person's password, which ends all sessions of the person; returns a new token.
   * Counts as an attempt to log in.
   *
   * @throws HttpProblem 403 {@code forbidden} for a wrong current password, 400 for an unusable new
   *     one, 429 {@code rate_limited}
   */
  public String changePassword(String client, Person person, String present, String wanted)
      throws InterruptedException {
    minting();
    var account = prove(client, person, present);
    var hash = CommonPasswords.hashUnlessCommon("new_password", wanted, account.email());
    return token(transactions.write(tx -> Passwords.change(tx, account, hash)));
  }

  /** Checks a person's password once more, as an attempt to log in; 403 for a wrong one. */
  public Account prove(String client, Person person, String password) throws InterruptedException {
    var account = account(person);
    if (!credentials.isPassword(client, account, password)) {
      throw Refusal.forbidden("the current password is wrong").about("password");
    }
    return account;
  }

  /** A person's account; 401 if the person's session has ended meanwhile. */
  public Account account(Person person) {
    return transactions
        .read(tx -> Accounts.byId(tx, person.id()))
        .filter(account -> account.passwordAtMs() <= person.claims().passwordAtMs())
        .orElseThrow(() -> Refusal.unauthorized("not signed in, or the session has expired"));
  }

  /** Records the sign-in of an authenticated account, and returns the token of a new session. */
  public String open(String client, Account account) {
    credentials.recordSignIn(client, account);
    return token(account);
  }

  /** The token of a new session, for a person whose own change has ended the account's sessions. */
  public String token(Account account) {
    return minting().mint(account.id(), clock.instant(), rules.life(), account.passwordAtMs());
  }

  /**
   * Counts a call that requests or uses a link against its rate limit; returns the network that it
   * counts for.
   */
  public String admitForLink(String client) {
    minting();
    if (!linkThrottle.admit(client, clock.instant())) {
      throw Refusal.tooMany("too many attempts; wait a minute", RETRY_AFTER_SECONDS);
    }
    return LoginThrottle.counted(client);
  }

  /**
   * A bearer token for a page's scripts, valid for one cluster or for all. It ends with its
   * session.
   */
  public String bearer(Person person, Optional<UUID> cluster) {
    return minting()
        .derive(person.claims(), clock.instant(), bearerLife(person), cluster.map(UUID::toString));
  }

  /**
   * A bearer never outlives its session, whose revocation is kept only until the session expires.
   */
  public Duration bearerLife(Person person) {
    var left = Duration.between(clock.instant(), person.claims().expiresAt());
    return left.compareTo(BEARER_LIFE) < 0 ? left : BEARER_LIFE;
  }

  /**
   * The person of a token. A browser's tabs share one cookie, so a page names the account that it
   * shows, and must not act for one that another tab has signed in since.
   *
   * @param account the id of the account that the request names; empty accepts any
   * @throws HttpProblem 401 with the given text when there is no live session, 403 {@code
   *     account_changed} for the session of another account
   */
  public Person person(Optional<String> token, Optional<String> account, String refusal) {
    var person = token.flatMap(this::personOf).orElseThrow(() -> Refusal.unauthorized(refusal));
    if (account.isPresent() && !account.get().equalsIgnoreCase(person.id().toString())) {
      throw new HttpProblem(
          403, "another account has signed in; nothing was changed", "account_changed");
    }
    return person;
  }

  /**
   * Ends the session whose cookie a sign-in replaces. A database that can't commit does not fail
   * the sign-in.
   */
  public void endReplaced(String token) {
    try {
      personOf(token).ifPresent(this::end);
    } catch (HttpProblem e) {
      LOG.warn("can't end the session that a sign-in replaces: {}", e.getMessage());
    }
  }

  private Optional<Person> personOf(String token) {
    return rules
        .tokens()
        .flatMap(tokens -> tokens.verify(token, clock.instant()))
        .flatMap(claims -> transactions.read(tx -> lookUp(tx, claims)));
  }

  private Optional<Person> lookUp(Tx tx, Claims claims) throws SQLException {
    return tx.one(
            "sessions/person",
            Profile.class,
            claims.userId(),
            claims.passwordAtMs(),
            claims.jti(),
            claims.sessionId())
        .map(account -> new Person(claims, account, rules.operators() && account.isOperator()));
  }

  /** Ends a session with its bearer tokens, or one bearer token, and notifies the proxies. */
  public void end(Person person) {
    var claims = person.claims();
    var jti = claims.jti();
    transactions.change(tx -> {
      if (tx.change("sessions/revoke", jti, claims.expiresAt().toString()) > 0) {
        var session = AuditSubject.inTenant(person.account().tenantId(), jti);
        tx.auditUserIfCapacity(person.id(), session, "session_ended");
        tx.sessionEnded(claims.sessionId());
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
        ? transactions.rows(
            "sessions/clusters_of_operator",
            host.orElse(null),
            person.account().tenantId(),
            operatorRowsMax)
        : transactions.rows("sessions/clusters_of_user", person.id(), TransactionRunner.ROWS_MAX);
  }

  /** Whether a tenant has created the person's account, or has given the person a role. */
  public boolean belongsTo(Person person, String tenantSlug) {
    return tenantSlug.equals(person.account().tenantSlug())
        || transactions
            .rows("sessions/clusters_of_user", person.id(), TransactionRunner.ROWS_MAX)
            .stream()
            .anyMatch(cluster -> cluster.get("tenant").stringValue().equals(tenantSlug));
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
    var found = transactions.read(tx -> tx.one(statement, Acting.class, person.id(), named.get()));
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

  private SessionTokens minting() {
    return rules.tokens().filter(SessionTokens::canMint).orElseThrow(Sessions::notConfigured);
  }

  private static HttpProblem notConfigured() {
    return new HttpProblem(
        503, "sign-in is unavailable: no session signing key is configured", "not_configured");
  }
}
