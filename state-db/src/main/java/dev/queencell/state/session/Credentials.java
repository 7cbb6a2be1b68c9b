package dev.queencell.state.session;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.Account;
import dev.queencell.state.control.Accounts;
import dev.queencell.state.control.EmailAddress;
import dev.queencell.state.control.Ids;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.control.Users;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks passwords and second factors, and records sign-ins. Checking a password is slow on
 * purpose, so only a few are checked at once. Attempts are limited for each client address and for
 * each account. Thread-safe.
 */
public final class Credentials {
  private enum Outcome {
    ACCEPTED,
    WRONG,
    THROTTLED
  }

  private static final Logger LOG = LoggerFactory.getLogger(Credentials.class);

  /**
   * Passwords checked at once: each takes a CPU for some 50 ms, which a small cell then lacks for
   * other requests.
   */
  private static final int CHECKS_MAX = Runtime.getRuntime().availableProcessors() > 2 ? 2 : 1;

  private static final int CHECK_WAIT_SECONDS = 5;
  private static final int RETRY_AFTER_SECONDS = (int) LoginThrottle.WINDOW.toSeconds();

  /**
   * The hash for an unknown email, whose check must take as long as a known one's. It has as many
   * rounds as real hashes; computing it here would take a tenth of the service's start.
   */
  private static final String NOBODYS_HASH =
      "$2a$10$LkmhciUs/JlEENdbY8lvd.vEu9r1PU3fLFpdSopUwd06fYZGnEoHS";

  /** For each tenant. Further sign-ins are only in the log and in their account's own list. */
  private static final int DAILY_AUDITED_SIGN_INS_MAX = 1_000;

  private final TransactionRunner transactions;
  private final InstantSource clock;
  private final LoginThrottle clients = new LoginThrottle();
  private final AccountThrottle passwords = new AccountThrottle();
  private final AccountThrottle codes = new AccountThrottle();
  private final Semaphore checks = new Semaphore(CHECKS_MAX, true);

  Credentials(TransactionRunner transactions, InstantSource clock) {
    this.transactions = transactions;
    this.clock = clock;
  }

  /**
   * The account whose address and password match. An unknown address gets the same response and
   * throttling as a known one.
   *
   * @param cluster slug or id of a cluster whose tenant's account is tried first, or null
   * @throws HttpProblem 401 {@code unauthorized}, 429 {@code rate_limited}
   */
  Account identify(String client, String email, String password, String cluster)
      throws InterruptedException {
    admit(client);
    var candidates = transactions.read(tx -> candidates(tx, email, cluster));
    boolean throttled = false;
    for (var account : candidates) {
      var outcome = check(attempt(client, account.id()), password, account.passwordHash());
      if (outcome == Outcome.ACCEPTED) {
        return account;
      }
      throttled |= outcome == Outcome.THROTTLED;
    }
    if (candidates.isEmpty()) {
      var nobody =
          UUID.nameUUIDFromBytes(EmailAddress.ascii(email).getBytes(StandardCharsets.UTF_8));
      throttled = check(attempt(client, nobody), password, null) == Outcome.THROTTLED;
    }
    LOG.info(
        "sign-in refused: client={} accounts={} throttled={}",
        client,
        candidates.stream().map(Account::id).toList(),
        throttled);
    throw throttled ? tooManyFailures() : Refusal.unauthorized("wrong email or password");
  }

  /** Whether a password is the account's; counts as an attempt to sign in, and may throw 429. */
  public boolean isPassword(String client, Account account, String password)
      throws InterruptedException {
    admit(client);
    return switch (check(attempt(client, account.id()), password, account.passwordHash())) {
      case ACCEPTED -> true;
      case WRONG -> {
        LOG.info("password refused: client={} account={}", client, account.id());
        yield false;
      }
      case THROTTLED -> throw tooManyFailures();
    };
  }

  /**
   * Uses up a code, if the account has a second factor. Wrong codes have a limit of their own,
   * which only somebody with the password or a link can use up.
   *
   * @throws HttpProblem 401 {@code second_factor_required}, 429 {@code rate_limited}
   */
  public void requireCode(String client, Account account, String code) {
    if (!account.hasSecondFactor()) {
      return;
    }
    if (code == null || code.isBlank()) {
      throw codeRequired("enter the code of your authenticator app, or a recovery code");
    }
    var attempt = attempt(client, account.id());
    if (!codes.admit(attempt, System.nanoTime())) {
      throw tooManyFailures();
    }
    if (!transactions.write(tx -> SecondFactors.use(tx, account, code, clock.instant()))) {
      LOG.info("second factor refused: client={} account={}", client, account.id());
      throw codeRequired("the code is wrong, or was used before");
    }
    codes.refund(attempt, System.nanoTime());
  }

  /**
   * Records a sign-in. While the database can't commit, only the log has it: operators need the
   * console then.
   */
  void recordSignIn(String client, Account account) {
    LOG.info("signed in: client={} account={}", client, account.id());
    try {
      transactions.change(tx -> {
        tx.change("sessions/record", client, LoginThrottle.counted(client), account.id());
        if (tx.number("ledger/sign_ins_of_day", account.tenantId()) < DAILY_AUDITED_SIGN_INS_MAX) {
          var meta = Json.object().put("client", client);
          tx.auditUser(account.id(), account.target(), "signed_in", meta);
        }
      });
    } catch (HttpProblem e) {
      LOG.warn("the sign-in of account {} is not stored: {}", account.id(), e.getMessage());
    }
  }

  private static List<Account> candidates(Tx tx, String email, String cluster) throws SQLException {
    var found = new LinkedHashSet<Account>();
    if (cluster != null) {
      var tenantId =
          tx.one(
              "accounts/tenant_of_cluster",
              UUID.class,
              Ids.isUuid(cluster) ? cluster : null,
              cluster);
      if (tenantId.isPresent()) {
        Accounts.inTenant(tx, tenantId.get(), email).ifPresent(found::add);
      }
    }
    found.addAll(Accounts.ofAddress(tx, email));
    return List.copyOf(found);
  }

  private void admit(String client) {
    if (!clients.admit(client, clock.instant())) {
      throw Refusal.tooMany("too many sign-in attempts; retry in a minute", RETRY_AFTER_SECONDS);
    }
  }

  private AccountThrottle.Attempt attempt(String client, UUID accountId) {
    var network = LoginThrottle.counted(client);
    boolean familiar =
        transactions.read(tx -> tx.holds("sessions/knows_network", accountId, network));
    return new AccountThrottle.Attempt(accountId, network, familiar);
  }

  /** A null hash refuses every password, as slowly as any other hash. */
  private Outcome check(AccountThrottle.Attempt attempt, String password, String hash)
      throws InterruptedException {
    if (!checks.tryAcquire(CHECK_WAIT_SECONDS, TimeUnit.SECONDS)) {
      throw Refusal.tooMany(
          "too many concurrent sign-in attempts; retry in a few seconds", CHECK_WAIT_SECONDS);
    }
    try {
      if (!passwords.admit(attempt, System.nanoTime())) {
        return Outcome.THROTTLED;
      }
      if (!Users.matches(password, hash == null ? NOBODYS_HASH : hash) || hash == null) {
        return Outcome.WRONG;
      }
      passwords.refund(attempt, System.nanoTime());
      return Outcome.ACCEPTED;
    } finally {
      checks.release();
    }
  }

  private static HttpProblem codeRequired(String text) {
    return new HttpProblem(401, text, "second_factor_required").about("code");
  }

  private static HttpProblem tooManyFailures() {
    return Refusal.tooMany(
        "too many failed sign-ins for this account; try again later, from a network that you have"
            + " used before, or with a reset link",
        (int) AccountThrottle.REFILL.toSeconds());
  }
}
