package dev.queencell.state.control;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

/** Replaces passwords. A new password ends every session that an earlier password opened. */
public final class Passwords {
  /**
   * How a password was set without the former password: by a link, or by an operator.
   *
   * @param verifiedBy null if this method does not verify the email address
   * @param seenBy the admin or operator whose session saw the link or set the password, or null
   */
  record Origin(String verifiedBy, UUID seenBy) {
    static final Origin MAIL = new Origin("mail", null);
    private static final String OPERATOR = "operator";

    /** Takes the operator's account, or null for the admin token. */
    static Origin ofOperator(UUID operator) {
      return new Origin(OPERATOR, operator);
    }

    boolean verifies() {
      return verifiedBy != null;
    }

    /** An impostor's second factor must not keep out the person whom the operator vouches for. */
    boolean dropsSecondFactorOf(Account account) {
      return OPERATOR.equals(verifiedBy) && !account.verified();
    }
  }

  private Passwords() {}

  /**
   * Sets the password that an operator chose, unless the account already has it.
   *
   * @param tenantSlug see {@link Accounts#named}
   * @param bySession whether the caller is an operator's session, which may not set an operator's
   *     password
   * @return whether the password has changed
   * @throws dev.queencell.platform.HttpProblem 404 without such an account, 403
   */
  public static boolean set(
      TransactionRunner transactions,
      String email,
      String tenantSlug,
      String password,
      boolean bySession) {
    // Refuses before the comparison, which would let a session test guesses.
    var known = transactions.write(tx -> account(tx, email, tenantSlug, bySession));
    if (known.hasPassword() && Users.matches(password, known.passwordHash())) {
      return false;
    }
    var hash = Users.hash(password);
    transactions.change(tx -> {
      var account = account(tx, email, tenantSlug, bySession);
      reset(tx, account, hash, Origin.ofOperator(tx.person()));
      tx.audit(account.target(), "password_set", Json.object());
    });
    return true;
  }

  /**
   * Stores the password that a person chose, and returns the changed account.
   *
   * @param checked the account as it was when the person proved to know its password
   * @throws dev.queencell.platform.HttpProblem 409 when the password was replaced since the check
   */
  public static Account change(Mutation tx, Account checked, String hash) throws SQLException {
    Accounts.lockUnchanged(tx, checked);
    tx.auditUserIfCapacity(checked.id(), checked.target(), "password_changed");
    return replace(tx, checked, hash);
  }

  /**
   * Stores a password that may give the account to another person, and returns the changed account.
   */
  static Account reset(Mutation tx, Account account, String hash, Origin origin)
      throws SQLException {
    if (origin.dropsSecondFactorOf(account)) {
      tx.change("second_factors/delete", account.id());
    }
    if (!account.verified() || account.seenByOthers()) {
      tx.change("links/end_of_issuer", account.id(), null);
    }
    boolean ownedElsewhere =
        !account.verified() && Accounts.verified(tx, account.email()).isPresent();
    tx.change(
        "accounts/set_origin",
        account.id(),
        ownedElsewhere ? null : origin.verifiedBy(),
        origin.seenBy());
    return replace(tx, account, hash);
  }

  /**
   * Revokes an account's password, sessions and issued links, and the second factor of an
   * unverified account.
   */
  static void revoke(Mutation tx, Account account) throws SQLException {
    if (!account.verified()) {
      tx.change("second_factors/delete", account.id());
    }
    tx.change("links/end_of_issuer", account.id(), null);
    tx.change("accounts/forget_seen_by", List.of(account.id()), null);
    Accounts.notifyOwner(tx, account, "password_revoked");
    store(tx, account, null);
  }

  /** Ends the sessions of a locked account, and returns the changed account. */
  public static Account endSessions(Mutation tx, Account account) throws SQLException {
    return store(tx, account, account.passwordHash());
  }

  private static Account replace(Mutation tx, Account account, String hash) throws SQLException {
    Links.endResets(tx, account);
    Accounts.notifyOwner(tx, account, "password_changed");
    return store(tx, account, hash);
  }

  /** Stores a hash, and has the proxies look the sessions on the account's clusters up again. */
  private static Account store(Mutation tx, Account account, String hash) throws SQLException {
    if (account.isOperator()) {
      tx.everythingChanged();
    } else {
      Accounts.roles(tx, account).forEach(tx::clusterChanged);
    }
    tx.change("passwords/replace", hash, account.id());
    return Accounts.byId(tx, account.id()).orElseThrow();
  }

  private static Account account(Tx tx, String email, String tenantSlug, boolean bySession)
      throws SQLException {
    var account = Accounts.named(tx, email, tenantSlug).orElseThrow(() -> Accounts.unknown(email));
    if (bySession && account.isOperator()) {
      throw Refusal.forbidden(
          "setting an operator's password needs the admin token, not a session");
    }
    return account;
  }
}
