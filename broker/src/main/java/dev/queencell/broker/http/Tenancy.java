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
 * Determines a request's tenant from the header {@code x-queen-tenant}, which a trusted proxy sets.
 * With multi-tenancy off the header is ignored, and every request belongs to the default tenant.
 */
public final class Tenancy {
  static final String HEADER = InternalHeader.TENANT.field;

  /** The tenant of requests without a tenant header. */
  public static final UUID DEFAULT_TENANT = new UUID(0, 1);

  private final boolean enabled;
  private final BiConsumer<UUID, TenantLimits> admit;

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
   * The tenant of a request.
   *
   * @throws HttpProblem 400 when the header is repeated or not a UUID
   */
  public UUID of(BrokerExchange exchange) {
    return enabled ? of(exchange::header, exchange.repeats(HEADER)) : DEFAULT_TENANT;
  }

  /** The tenant of a request whose route does not use a {@link BrokerExchange}. */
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
    // One of two headers may come from the client.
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
