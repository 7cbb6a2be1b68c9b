package dev.queencell.api.route;

/**
 * The description of one API route in the {@link RouteTable}: its permissions, billing class, retry
 * rule and size limits.
 *
 * @param path with <code>{name}</code> for one path segment and {@code <name>} for the rest of a
 *     path
 * @param level what a token must allow at the broker
 * @param routeClass which API keys and user sessions the proxy admits
 * @param isOpenToGrants whether it also admits API keys that have grants in place of scopes
 * @param feature what the tenant's plan must include; null for nothing
 * @param bodyBytesMax a larger body is refused before it is parsed; settings may lower the bound
 * @param responseBytesMax a response of stored items ends after the item that reaches this size; 0
 *     for a response that is not a page of payloads
 * @param takes the only inputs that a destructive call accepts; null for a call that ignores
 *     unknown inputs
 */
public record Route(
    String method,
    String path,
    AccessLevel level,
    RouteClass routeClass,
    boolean isOpenToGrants,
    Feature feature,
    Billing billing,
    Repeat repeat,
    Waiting waiting,
    int bodyBytesMax,
    int responseBytesMax,
    Operation operation,
    KnownInputs takes) {

  /**
   * The query parameter by which a proxy requests only the acknowledgements of a request that
   * {@link #acksAndPops}, and the field of the response that repeats its value.
   */
  public static final String POP_REFUSED = "popRefused";

  /** The query by which a proxy requests the OpenAPI document that describes a tenant's API. */
  public static final String TENANT_DOCUMENT = "audience=tenant";

  /** The usage category under which the requests of a route are billed. */
  public enum Billing {
    PUSH,
    TXN,
    DELIVERY,
    CONFIGURE,
    READ
  }

  /** Whether a route can long-poll for messages, and where its requests give the timeout. */
  public enum Waiting {
    /** The route does not long-poll. */
    NONE,
    /** In the parameters {@code wait} and {@code timeout}. */
    QUERY,
    /** In the field {@code maxWaitMs}. */
    BODY
  }

  public boolean is(Operation wanted) {
    return operation == wanted;
  }

  /** True for a pop of any kind: a request that takes messages, and may wait for some. */
  public boolean pops() {
    return is(Operation.POP) || is(Operation.EPHEMERAL_POP);
  }

  /** True for a pop of the native API whose body acknowledges earlier messages. */
  public boolean acksAndPops() {
    return is(Operation.POP) && method.equals("POST");
  }

  @Override
  public String toString() {
    return method + " " + path;
  }
}
