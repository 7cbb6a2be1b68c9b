package dev.queencell.state.control;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The planned effect of using a one-time link (an invitation, sign-up or password reset). The
 * caller reads this plan, checks passwords and codes outside any transaction, and then applies the
 * plan, which fails if an account has changed since.
 *
 * <p>Only a reset link replaces the password of a verified account. With any other link, its owner
 * enters that password, and the account joins the link's tenant.
 *
 * @param account the account that the link applies to; null if the link creates one
 * @param needsSignIn whether the user enters the account's current password instead of a new one
 * @param superseded unverified accounts of the same address, whose roles move to the link's account
 */
public record LinkUse(
    Links.Link link, Account account, boolean needsSignIn, Set<Account> superseded) {
  private static final int ACCOUNTS_OF_TENANT_MAX = 200;
  private static final int TENANTS_OF_ACCOUNT_MAX = 50;

  public static LinkUse of(Tx tx, Links.Link link) throws SQLException {
    boolean verifies = link.origin().verifies();
    boolean resets = link.userId() != null;
    var local =
        resets
            ? Accounts.byId(tx, link.userId())
            : link.invites()
                ? Accounts.inTenant(tx, link.tenantId(), link.email())
                : Optional.<Account>empty();
    if (resets && (!verifies || local.orElseThrow(Accounts::changedMeanwhile).verified())) {
      return new LinkUse(link, local.orElseThrow(Accounts::changedMeanwhile), false, Set.of());
    }
    var owner = Accounts.verified(tx, link.email()).orElse(null);
    if (owner == null) {
      // An unverified account without a role protects nothing, so its password may be revoked.
      boolean hasRole = local.isPresent() && !Accounts.roles(tx, local.get()).isEmpty();
      return new LinkUse(link, local.orElse(null), hasRole && !verifies, Set.of());
    }
    boolean needsSignIn = owner.hasPassword() || owner.isOperator() || !verifies;
    return new LinkUse(
        link,
        owner,
        needsSignIn,
        local.filter(one -> !one.verified()).map(Set::of).orElse(Set.of()));
  }

  /** Whether the person must also enter a code of the account's second factor. */
  public boolean needsCode() {
    return account != null
        && account.hasSecondFactor()
        && !link.origin().dropsSecondFactorOf(account);
  }

  /**
   * Also supersedes the unverified accounts that have the entered password, if the link verifies
   * the address. A sign-in with that password would otherwise reach only the verified account. As
   * slow as a sign-in.
   */
  public LinkUse withAccountsOf(TransactionRunner transactions, String password) {
    if (!link.origin().verifies()) {
      return this;
    }
    var all = new HashSet<>(superseded);
    transactions.read(tx -> Accounts.ofAddress(tx, link.email())).stream()
        .filter(one -> !one.verified() && !one.equals(account) && !one.hasSecondFactor())
        .filter(one -> one.hasPassword() && Users.matches(password, one.passwordHash()))
        .forEach(all::add);
    return new LinkUse(link, account, needsSignIn, all);
  }

  /**
   * Consumes an invitation or a reset link, and returns its account.
   *
   * @param hash the hash of the new password; null if the user has signed in
   */
  public Account apply(Mutation tx, String token, String hash) throws SQLException {
    var cluster = link.invites() ? Clusters.lock(tx, link.clusterId()) : null;
    claim(tx, token);
    var opened = open(tx, link.tenantId(), hash);
    if (cluster == null) {
      tx.auditUser(opened.id(), opened.target(), "password_reset", Json.object());
    } else {
      join(tx, cluster, opened);
    }
    return opened;
  }

  /** Consumes the link; 404 if it is no longer valid, 409 if this plan is out of date. */
  void claim(Mutation tx, String token) throws SQLException {
    tx.change("links/lock");
    if (account != null) {
      Accounts.lock(tx, account.id());
    }
    var now = of(tx, Links.find(tx, token));
    if (!Objects.equals(now.account, account)
        || now.needsSignIn != needsSignIn
        || !superseded.containsAll(now.superseded)) {
      throw Accounts.changedMeanwhile();
    }
    tx.change("links/end", link.id());
  }

  /** Creates or updates the account that is about to join a tenant. */
  Account open(Mutation tx, UUID tenantId, String hash) throws SQLException {
    if (Accounts.inTenant(tx, tenantId, link.email()).isEmpty()) {
      requireCapacity(tx, tenantId);
    }
    var opened = account;
    if (account == null) {
      opened = create(tx, tenantId, hash);
    } else if (!needsSignIn) {
      opened = Passwords.reset(tx, account, hash, link.origin());
    }
    for (var other : superseded) {
      Accounts.lockUnchanged(tx, other);
      Accounts.merge(tx, other, opened);
    }
    return opened;
  }

  private Account create(Mutation tx, UUID tenantId, String hash) throws SQLException {
    var id = UUID.randomUUID();
    var origin = link.origin();
    tx.change("accounts/insert", id, tenantId, link.email(), hash, origin.verifiedBy());
    tx.change("accounts/set_origin", id, origin.verifiedBy(), origin.seenBy());
    tx.change("links/made_account", id);
    return Accounts.lock(tx, id);
  }

  private void requireCapacity(Tx tx, UUID tenantId) throws SQLException {
    if (tx.number("links/accounts_of_tenant", tenantId) >= ACCOUNTS_OF_TENANT_MAX) {
      throw Refusal.conflict(
          "the invitation can't be accepted: the tenant has reached its limit of %d accounts"
              .formatted(ACCOUNTS_OF_TENANT_MAX));
    }
    var roles = account == null ? List.<Accounts.Role>of() : Accounts.roles(tx, account);
    if (roles.stream().map(Accounts.Role::tenantId).distinct().count() >= TENANTS_OF_ACCOUNT_MAX) {
      throw Refusal.conflict(
          "an account can belong to at most %d tenants".formatted(TENANTS_OF_ACCOUNT_MAX));
    }
  }

  /** An invitation never demotes an admin, who may be the cluster's last. */
  private void join(Mutation tx, ClusterRow cluster, Account opened) throws SQLException {
    if (needsSignIn) {
      Members.requireMayJoin(tx, cluster, opened);
    }
    var role = "admin".equals(Members.lockRole(tx, cluster, opened.id())) ? "admin" : link.role();
    tx.change("tenants/grant_role", opened.id(), cluster.id(), role);
    if (account != null) {
      tx.clusterChanged(cluster);
    }
    tx.auditUser(
        opened.id(),
        AuditSubject.in(cluster, opened.id()),
        "invitation_accepted",
        Json.object().put("role", role));
  }
}
