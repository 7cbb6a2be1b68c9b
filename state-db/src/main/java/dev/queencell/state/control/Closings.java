package dev.queencell.state.control;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.Tenants.Tenant;
import java.sql.SQLException;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Closes and reopens tenants. A closed tenant is suspended and keeps all its data for {@link #DAYS}
 * days; its admins and the operators are notified of each step. The caller must have locked the
 * tenant's row.
 */
public final class Closings {
  /**
   * A tenant's closing that can still be undone, with the date of the tenant's deletion.
   *
   * @param closedBy the admin's email address; null if the tenant was closed for inactivity
   */
  public record Closing(String closedAt, String closedBy, String deletionAt) {}

  public static final int DAYS = 7;

  /** The kinds of the two notices in the outbox. */
  public static final String CLOSED = "tenant_closed";

  public static final String REOPENED = "tenant_reopened";

  private Closings() {}

  public static Optional<Closing> of(Tx tx, UUID tenantId) throws SQLException {
    return tx.one("closings/of_tenant", Closing.class, tenantId);
  }

  /**
   * Suspends a tenant, and announces its deletion.
   *
   * @param closedBy the admin's address; null for a dormant tenant
   */
  public static Closing close(Mutation tx, Tenant tenant, String closedBy) throws SQLException {
    tx.change("closings/begin", closedBy, tenant.tenantId());
    tx.actAsCell();
    Tenants.setStatus(tx, tenant.slug(), "suspended");
    return announceDeletion(tx, tenant);
  }

  /** Sets the deletion of a closed tenant to {@link #DAYS} days from now, and sends the notice. */
  public static Closing announceDeletion(Mutation tx, Tenant tenant) throws SQLException {
    tx.change("closings/set_date", DAYS, tenant.tenantId());
    var closing = of(tx, tenant.tenantId()).orElseThrow();
    announce(tx, CLOSED, tenant, Json.snakeCase().valueToTree(closing));
    return closing;
  }

  /**
   * Restores a closed tenant's previous status; false for a tenant that is not closed.
   *
   * @param by who or what reopens the tenant, as text for the notice
   * @throws HttpProblem 409 {@code deleting} when it is too late
   */
  public static boolean reopen(Mutation tx, String slug, String by) throws SQLException {
    var tenant = Tenants.lock(tx, slug);
    if (tenant.status().equals("deleting")) {
      throw Refusal.deleting("tenant %s is being deleted".formatted(slug));
    }
    var formerStatus = cancel(tx, tenant, by);
    if (formerStatus.isPresent()) {
      Tenants.setStatus(tx, slug, formerStatus.get());
    }
    return formerStatus.isPresent();
  }

  /** Cancels the deletion of a closed tenant, and returns the status that it had before. */
  static Optional<String> cancel(Mutation tx, Tenant tenant, String by) throws SQLException {
    var formerStatus = tx.one("closings/cancel", String.class, tenant.tenantId());
    if (formerStatus.isPresent()) {
      tx.audit(tenant.target(), REOPENED, Json.object().put("by", by));
      announce(tx, REOPENED, tenant, Json.object().put("by", by));
    }
    return formerStatus;
  }

  private static void announce(Tx tx, String kind, Tenant tenant, ObjectNode payload)
      throws SQLException {
    payload.put("tenant_id", tenant.tenantId().toString()).put("slug", tenant.slug());
    tx.change("ledger/insert_outbox", kind, payload.toString());
  }
}
