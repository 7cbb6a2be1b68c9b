package dev.queencell.broker.http;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.platform.HttpProblem;
import io.javalin.http.Context;
import java.util.Collections;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/**
 * Finds the tenant of a request. Without tenancy the header is never read, so that nobody can name
 * a tenant; with it, the proxy in front is trusted to set it.
 */
public final class Tenancy {
  static final String HEADER = InternalHeader.TENANT.field;

  /** The tenant of requests that name none. */
  public static final UUID DEFAULT_TENANT = new UUID(0, 1);

  private final boolean enabled;
  private final BiConsumer<UUID, TenantLimits> admit;

  /**
   * @param admit is given the tenant of each request, and the terms that the request names or null;
   *     throws for a tenant that this cell does not serve now
   */
  public Tenancy(boolean enabled, BiConsumer<UUID, TenantLimits> admit) {
    this.admit = admit;
    this.enabled = enabled;
  }

  /** Whether requests say whose they are. */
  public boolean isEnabled() {
    return enabled;
  }

  /**
   * The tenant of a request.
   *
   * @throws HttpProblem 400 when the header is there and names none
   */
  public UUID of(BrokerExchange exchange) {
    return enabled ? of(exchange::header, exchange.repeats(HEADER)) : DEFAULT_TENANT;
  }

  /** The same for a route that is not written on an {@link BrokerExchange}. */
  public UUID of(Context ctx) {
    return enabled
        ? of(ctx::header, Collections.list(ctx.req().getHeaders(HEADER)).size() > 1)
        : DEFAULT_TENANT;
  }

  /** The tenant whose budgets a request uses. An invalid header is left for the route to refuse. */
  public UUID named(AsyncExchange exchange) {
    return named(exchange.header(HEADER));
  }

  UUID named(String header) {
    var tenant = enabled && header != null ? Uuids.parse(header) : null;
    return tenant == null ? DEFAULT_TENANT : tenant;
  }

  private UUID of(UnaryOperator<String> headers, boolean repeated) {
    // Of two headers one may be the client's own.
    if (repeated) {
      throw invalid();
    }
    var value = headers.apply(HEADER);
    if (value == null || value.isBlank()) {
      return DEFAULT_TENANT;
    }
    var tenant = Uuids.parse(value);
    if (tenant == null) {
      throw invalid();
    }
    admit.accept(tenant, TenantLimits.of(headers));
    return tenant;
  }

  private static HttpProblem invalid() {
    return HttpProblem.badRequest("invalid x-queen-tenant header (must be a UUID)");
  }
}
