package dev.queencell.state.purge;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.state.control.Account;
import dev.queencell.state.control.Accounts;
import dev.queencell.state.control.AdminRemoval;
import dev.queencell.state.control.Closings;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Members;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.SignUp;
import dev.queencell.state.control.Tenants;
import java.sql.SQLException;
import java.util.UUID;

/**
 * Deletes user accounts, and closes tenants (suspends them for later deletion) at the request of
 * their own admins.
 */
public final class Leaving {
  /** Each closing mails all admins and operators. */
  private static final int DAILY_CLOSINGS_MAX = 3;

  private Leaving() {}

  /** Deletes an account, unless it is an operator or a cluster's last admin. */
  public static AdminRemoval deleteAccount(Mutation tx, Account account) throws SQLException {
    if (account.isOperator()) {
      throw Refusal.forbidden(
          "an operator's account can't be deleted; remove its operator rights first");
    }
    var removal = AdminRemoval.NONE;
    for (var role : Accounts.roles(tx, account)) {
      try {
        removal = removal.plus(Members.setRole(tx, role.id(), account.email(), null));
      } catch (HttpProblem e) {
        // The account may have roles in several tenants, so "this cluster" needs a name.
        var name = Tenants.bySlug(tx, Clusters.get(tx, role.id()).tenantSlug()).name();
        throw new HttpProblem(
            e.status(), "%s (%s): %s".formatted(name, role.slug(), e.getMessage()), e.code());
      }
    }
    tx.change("accounts/delete", account.id());
    tx.audit(account.target(), "user_deleted", Json.object());
    return removal;
  }

  /** Closes a tenant at the request of a user who is admin of all its clusters. */
  public static Closings.Closing close(Mutation tx, String slug, UUID userId, String email)
      throws SQLException {
    var tenant = Tenants.lock(tx, slug);
    if (!tx.holds("leaving/may_close", tenant.tenantId(), userId)) {
      throw Refusal.forbidden(
          "to close a tenant you must be an admin of all its clusters, and it must have no operator account");
    }
    var begun = Closings.of(tx, tenant.tenantId());
    if (begun.isPresent()) {
      return begun.get();
    }
    requireClosable(tx, tenant);
    tx.auditUser(userId, tenant.target(), Closings.CLOSED, Json.object().put("by", email));
    return Closings.close(tx, tenant, email);
  }

  private static void requireClosable(Mutation tx, Tenants.Tenant tenant) throws SQLException {
    if (tenant.status().equals("suspended")) {
      throw Refusal.forbidden(
          "a suspended tenant can only be closed by " + SignUp.rules(tx).describeOperator());
    }
    if (tenant.status().equals("deleting")) {
      throw Refusal.deleting("tenant %s is being deleted".formatted(tenant.slug()));
    }
    if (tx.number("closings/of_day", tenant.tenantId()) >= DAILY_CLOSINGS_MAX) {
      throw Refusal.tooMany(
          "a tenant can be closed at most %d times in 24 hours".formatted(DAILY_CLOSINGS_MAX));
    }
  }

  /**
   * Blocks a tenant's requests and begins its purge, at whose end the tenant's rows are deleted.
   */
  static void remove(Mutation tx, Tenants.Tenant tenant) throws SQLException {
    tx.actAsCell();
    Tenants.setStatus(tx, tenant.slug(), "deleting");
    Deletion.purge(tx, tenant.slug());
    tx.change("leaving/close", tenant.tenantId());
  }

  /** Removes a closed tenant whose last cluster is purged. */
  static void removeIfClosed(Mutation tx, UUID tenantId) throws SQLException {
    var slug = tx.one("leaving/lock_closed", String.class, tenantId);
    if (slug.isPresent() && Deletion.progress(tx, slug.get()).done()) {
      tx.actAsCell();
      Deletion.delete(tx, slug.get(), false);
    }
  }
}
