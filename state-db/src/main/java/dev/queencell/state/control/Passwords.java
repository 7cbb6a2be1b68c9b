package dev.queencell.state.control;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;

/** Replaces passwords. A new password ends every session that an earlier password opened. */
public final class Passwords {
  private Passwords() {}

  /**
   * Gives an account a password, unless the account has that password already.
   *
   * @param bySession whether an operator's session asks, which may not set an operator's password
   * @return whether the password was another before
   * @throws dev.queencell.platform.HttpProblem 404 without such an account, 403
   */
  public static boolean set(Ledger ledger, String email, String password, boolean bySession) {
    // Refuses before the comparison, which would let a session test guesses.
    ledger.change(tx -> account(tx, email, bySession));
    var known = ledger.read(tx -> tx.one("sessions/login", Users.Login.class, email));
    if (known.isPresent() && Users.matches(password, known.get().passwordHash())) {
      return false;
    }
    var hash = Users.hash(password);
    ledger.change(
        tx -> {
          var account = account(tx, email, bySession);
          store(tx, account, email, hash);
          tx.audit(account.target(), "password_set", Json.object());
        });
    return true;
  }

  /**
   * Stores the password that a person chose.
   *
   * @param checked the password that the person has proved to know
   * @return the new password's {@code password_at_ms}
   * @throws dev.queencell.platform.HttpProblem 409 when the password was replaced since the check
   */
  public static long change(Mutation tx, String email, Users.Login checked, String hash)
      throws SQLException {
    var account = account(tx, email, false);
    if (!tx.one("sessions/login", Users.Login.class, email).orElseThrow().equals(checked)) {
      throw Refusal.conflict("the password was replaced meanwhile; sign in again");
    }
    tx.auditUserIfRoom(account.id(), account.target(), "password_changed");
    return store(tx, account, email, hash);
  }

  /** Stores a hash, and has the proxies look the sessions on the account's clusters up again. */
  static long store(Mutation tx, Users.Account account, String email, String hash)
      throws SQLException {
    Links.endResets(tx, email);
    if (account.isOperator()) {
      tx.everythingChanged();
    } else {
      for (var cluster :
          tx.list("clusters/of_tenant", Tenants.ClusterRef.class, account.tenantId())) {
        tx.clusterChanged(cluster.id(), cluster.slug());
      }
    }
    return tx.number("passwords/replace", hash, account.id());
  }

  private static Users.Account account(Tx tx, String email, boolean bySession) throws SQLException {
    var account =
        tx.one("tenants/user_by_email", Users.Account.class, email)
            .orElseThrow(() -> Refusal.notFound("email: there is no account '" + email + "'"));
    if (bySession && account.isOperator()) {
      throw Refusal.forbidden("an operator's password needs the admin token, not a session");
    }
    return account;
  }
}
