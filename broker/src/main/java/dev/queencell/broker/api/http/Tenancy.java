package dev.queencell.broker.api.http;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.header.InternalHeader;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.platform.HttpProblem;
import io.javalin.http.Context;
import java.util.Collections;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/**
 * Determines a request's tenant from the header {@code x-queen-tenant}, which a trusted proxy sets.
 * With multi-tenancy off every request belongs to the default tenant.
 *
 * <p>The header may also carry the {@link Grants} of the request's API key. Only {@link #access}
 * accepts such a request, so a route that does not ask for the grants is closed to it.
 */
public final class Tenancy {
  static final String HEADER = InternalHeader.TENANT.field;

  /** The tenant of requests without a tenant header. */
  public static final UUID DEFAULT_TENANT = new UUID(0, 1);

  private final boolean enabled;
  private final BiConsumer<UUID, TenantLimits> admit;
  private final LongAdder requests = new LongAdder();

  /**
   * @param admit receives each request's tenant, and the plan limits sent with it or null; throws
   *     for a tenant that this cell does not serve now
   */
  public Tenancy(boolean enabled, BiConsumer<UUID, TenantLimits> admit) {
    this.admit = admit;
    this.enabled = enabled;
  }

  /** Whether the tenant header is read. */
  public boolean isEnabled() {
    return enabled;
  }

  /**
   * The number of tenants' requests so far. With multi-tenancy, those of the default tenant do not
   * count, since the cell's own services call under its name.
   */
  public long requestCount() {
    return requests.sum();
  }

  /** A request's tenant, and the names that the request may use there. */
  public record Access(UUID tenant, Grants grants) {}

  /**
   * The tenant of a request, for a route that checks no grants.
   *
   * @throws HttpProblem 400 when the header is repeated or invalid, 403 when it has grants
   */
  public UUID of(BrokerExchange exchange) {
    return unlimited(access(exchange));
  }

  /** The same for a route that does not use a {@link BrokerExchange}. */
  public UUID of(Context ctx) {
    return unlimited(access(ctx));
  }

  private static UUID unlimited(Access access) {
    if (access.grants.isLimited()) {
      throw Grants.closed();
    }
    return access.tenant;
  }

  /**
   * The tenant and the grants of a request, for a route that checks all its names against them.
   *
   * @throws HttpProblem 400 when the header is repeated or invalid
   */
  public Access access(BrokerExchange exchange) {
    return access(exchange::header, exchange.repeats(HEADER));
  }

  /** The same for a route that does not use a {@link BrokerExchange}. */
  public Access access(Context ctx) {
    return access(ctx::header, Collections.list(ctx.req().getHeaders(HEADER)).size() > 1);
  }

  /** The tenant whose budgets a request uses. An invalid header is left for the route to refuse. */
  public UUID named(AsyncExchange exchange) {
    return named(exchange.header(HEADER));
  }

  UUID named(String header) {
    var tenant = enabled && header != null ? tenantIn(header) : null;
    return tenant == null ? DEFAULT_TENANT : tenant;
  }

  /** The tenant's id in a value of the header; null when it has none. */
  public static UUID tenantIn(String header) {
    return Uuids.parse(hasGrants(header) ? header.substring(0, Uuids.CHARS) : header);
  }

  /** Whether a value of the header, or null, has grants. */
  static boolean hasGrants(String header) {
    return header != null
        && header.length() > Uuids.CHARS
        && header.charAt(Uuids.CHARS) == Grants.SEPARATOR;
  }

  private Access access(UnaryOperator<String> headers, boolean repeated) {
    var access = read(headers, repeated);
    if (!enabled || !access.tenant.equals(DEFAULT_TENANT)) {
      requests.increment();
    }
    return access;
  }

  private Access read(UnaryOperator<String> headers, boolean repeated) {
    // One of two headers may come from the client.
    if (enabled && repeated) {
      throw invalid();
    }
    var value = headers.apply(HEADER);
    var grants = hasGrants(value) ? grantsIn(value) : Grants.ALL;
    if (!enabled || value == null || value.isBlank()) {
      return new Access(DEFAULT_TENANT, grants);
    }
    var tenant = tenantIn(value);
    if (tenant == null) {
      throw invalid();
    }
    admit.accept(tenant, TenantLimits.of(headers));
    return new Access(tenant, grants);
  }

  private static Grants grantsIn(String header) {
    try {
      return Grants.decode(header.substring(Uuids.CHARS + 1));
    } catch (IllegalArgumentException e) {
      throw invalid();
    }
  }

  private static HttpProblem invalid() {
    return HttpProblem.badRequest("invalid x-queen-tenant header (must be a UUID)");
  }
}
