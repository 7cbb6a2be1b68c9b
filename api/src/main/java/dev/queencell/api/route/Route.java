package dev.queencell.api.route;

/**
 * One row of the {@link RouteTable}.
 *
 * @param path with <code>{name}</code> for one segment and {@code <name>} for the rest of a path
 * @param level what a token must allow at the broker
 * @param routeClass which keys and sessions the proxy lets in
 * @param feature what the cluster's plan must include; null for nothing
 * @param bodyBytesMax a larger body is refused before it is parsed; settings may lower the bound
 * @param responseBytesMax an answer of stored items ends behind the item that reaches this size; 0
 *     for an answer that is no page of payloads
 * @param takes all that a destructive call may say; null for a call that ignores unknown inputs
 */
public record Route(
    String method,
    String path,
    AccessLevel level,
    RouteClass routeClass,
    Feature feature,
    Billing billing,
    Repeat repeat,
    Waiting waiting,
    int bodyBytesMax,
    int responseBytesMax,
    Operation operation,
    KnownInputs takes) {

  /**
   * The query parameter by which a proxy asks for the acknowledgements alone of a request that
   * {@link #acksAndPops}, and the field of the answer that repeats its value.
   */
  public static final String POP_REFUSED = "popRefused";

  /** The query by which a proxy asks for the OpenAPI document that describes a tenant's API. */
  public static final String TENANT_DOCUMENT = "audience=tenant";

  /** The class of usage that a request counts in. */
  public enum Billing {
    PUSH,
    TXN,
    DELIVERY,
    CONFIGURE,
    READ
  }

  /** Where a request says how long it waits for messages. */
  public enum Waiting {
    /** The request is answered at once. */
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
