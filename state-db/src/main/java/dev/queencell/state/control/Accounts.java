package dev.queencell.state.control;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Looks up user accounts. An email address has at most one verified account, which can have roles
 * in several tenants. Each other tenant can have an unverified account under the same address, so
 * no tenant can take an address from its owner.
 */
public final class Accounts {
  /** A cluster, and an account's role on it. */
  public record Role(UUID id, String slug, UUID tenantId, String role) implements ClusterRow {}

  /** A sign-in checks at most this many accounts of an address; each costs a bcrypt hash. */
  private static final int OF_ADDRESS_MAX = 3;

  private static final int DAILY_SECURITY_MAILS_MAX = 10;

  private Accounts() {}

  public static Optional<Account> byId(Tx tx, UUID id) throws SQLException {
    return tx.one("accounts/by_id", Account.class, id);
  }

  /** Locks an account's row and reads it; 409 if the account has been deleted. */
  public static Account lock(Tx tx, UUID id) throws SQLException {
    tx.change("accounts/lock", id);
    return byId(tx, id).orElseThrow(Accounts::changedMeanwhile);
  }

  /** Locks an account whose password was checked outside the transaction; 409 if it has changed. */
  public static void lockUnchanged(Tx tx, Account checked) throws SQLException {
    if (!lock(tx, checked.id()).equals(checked)) {
      throw changedMeanwhile();
    }
  }

  /** The first accounts of an address: the verified account, then the oldest. */
  public static List<Account> ofAddress(Tx tx, String email) throws SQLException {
    var accounts = new ArrayList<Account>();
    for (var id :
        tx.list("accounts/of_address", UUID.class, EmailAddress.spellings(email), OF_ADDRESS_MAX)) {
      byId(tx, id).ifPresent(accounts::add);
    }
    return accounts;
  }

  static Optional<Account> verified(Tx tx, String email) throws SQLException {
    return ofAddress(tx, email).stream().filter(Account::verified).findFirst();
  }

  /** The account of an address that the tenant has created, or that has a role in the tenant. */
  public static Optional<Account> inTenant(Tx tx, UUID tenantId, String email) throws SQLException {
    var id = tx.one("accounts/in_tenant", UUID.class, EmailAddress.spellings(email), tenantId);
    return id.isPresent() ? byId(tx, id.get()) : Optional.empty();
  }

  /**
   * Locks the account that an operator's call names.
   *
   * @param tenantSlug null means the verified account of the address, or else its only account
   * @throws HttpProblem 409 if the address has only unverified accounts, and several
   */
  public static Optional<Account> named(Tx tx, String email, String tenantSlug)
      throws SQLException {
    var found =
        tenantSlug == null
            ? ofAddress(tx, email)
            : inTenant(tx, Tenants.bySlug(tx, tenantSlug).tenantId(), email).stream().toList();
    if (found.size() > 1 && !found.getFirst().verified()) {
      throw Refusal.conflict(
              "email: '%s' has unverified accounts in several tenants; name the tenant"
                  .formatted(email))
          .about("email");
    }
    return found.isEmpty() ? Optional.empty() : Optional.of(lock(tx, found.getFirst().id()));
  }

  public static List<Role> roles(Tx tx, Account account) throws SQLException {
    return tx.list("accounts/clusters", Role.class, account.id());
  }

  /** Queues a mail that notifies the account's address of a changed password or second factor. */
  public static void notifyOwner(Tx tx, Account account, String kind) throws SQLException {
    // The first operator's address has no mailbox.
    if (!account.email().endsWith("@localhost")) {
      tx.change("accounts/security_notice", account.id(), kind, DAILY_SECURITY_MAILS_MAX);
    }
  }

  /**
   * Moves the roles of an unverified account to the verified account of its address, and deletes
   * it.
   */
  static void merge(Mutation tx, Account unverified, Account owner) throws SQLException {
    for (var role : roles(tx, unverified)) {
      tx.change("tenants/grant_role", owner.id(), role.id(), role.role());
      tx.clusterChanged(role);
    }
    tx.change("accounts/replace_seen_by", unverified.tenantId(), unverified.id(), owner.id());
    tx.change("links/end_of_issuer", unverified.id(), null);
    tx.change("accounts/delete", unverified.id());
    tx.auditUser(owner.id(), unverified.target(), "account_merged", Json.object());
  }

  public static HttpProblem unknown(String email) {
    return Refusal.notFound("email: there is no account '%s'".formatted(email)).about("email");
  }

  static HttpProblem changedMeanwhile() {
    return Refusal.conflict("the account was changed concurrently; try again");
  }
}
