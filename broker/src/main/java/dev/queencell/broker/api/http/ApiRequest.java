package dev.queencell.broker.api.http;

import dev.queencell.api.route.Feature;
import dev.queencell.api.route.RouteClass;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import io.javalin.http.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import tools.jackson.databind.node.ObjectNode;

/**
 * A management API request, as a handler of {@link ApiRoutes} receives it. The tenant, query and
 * body are parsed and validated on first access, so an accessor may refuse the request. Used by one
 * thread.
 */
public final class ApiRequest {

  /** The largest reservation for a list that has no size limit in the route table. */
  private static final long LIST_BYTES_MAX = 16L * 1024 * 1024;

  public final Context ctx;

  /**
   * Only for the caller's identity and for a {@link LongPoll}; the handler returns the response.
   */
  public final ThreadExchange exchange;

  /**
   * The tenant whose budgets and permits the request uses. Unlike {@link #tenant}, not validated.
   */
  final UUID payer;

  private long chunkBytes;
  private final ApiRoutes api;
  private final List<AutoCloseable> held = new ArrayList<>();
  private UUID tenant;
  private Query query;
  private byte[] heldBody;
  private Fields fields;

  ApiRequest(Context ctx, ApiRoutes api) {
    this.ctx = ctx;
    this.api = api;
    this.exchange = new ThreadExchange(ctx, api.bodies());
    this.payer = api.tenancy().named(ctx.header(Tenancy.HEADER));
  }

  public UUID tenant() {
    if (tenant == null) {
      tenant = api.tenancy().of(ctx);
    }
    return tenant;
  }

  /** In place of {@link #tenant}, for a handler that checks all its names against the grants. */
  public Tenancy.Access access() {
    return api.tenancy().access(ctx);
  }

  /**
   * The tenant whose totals the request may see. Null, meaning all tenants, for the operator, whose
   * requests carry no tenant.
   */
  public UUID cellWide() {
    return tenant().equals(Tenancy.DEFAULT_TENANT) ? null : tenant();
  }

  public Query query() {
    if (query == null) {
      query = Query.of(ctx);
    }
    return query;
  }

  public String path(String parameter) {
    return ctx.pathParam(parameter);
  }

  /**
   * The transaction id in the path. A {@code -} there stands for the query's {@code id}, since no
   * path can hold an id such as {@code ./in/a.csv}.
   */
  public String transactionId() {
    var inPath = path("transactionId");
    var inQuery = query().text("id");
    if (inQuery != null && !inPath.equals("-")) {
      throw HttpProblem.badRequest("bad query: id needs - in place of the path's transaction id");
    }
    return inQuery == null ? inPath : inQuery;
  }

  /** The name of the queue in the path, whether the queue exists or not. */
  public String queueName() {
    return QueueInPath.of(ctx, api.engine(), tenant());
  }

  /**
   * The queue in the path, with the counts of one group, or of all for null; 404 if it is missing.
   */
  public QueueView queue(String group) {
    return Optional.of(queueName())
        .filter(name -> Names.textProblemOf(name) == null)
        .flatMap(name -> api.engine().queue(tenant(), name, group))
        .orElseThrow(() -> Refusals.notFound("Queue"));
  }

  /** Holds a share of a budget until the response is sent. */
  public <T extends AutoCloseable> T hold(T share) {
    held.add(share);
    return share;
  }

  /** Reserves heap for the response, see {@link Shares#reserve}. */
  public Share reserve(long bytesMin, long bytesMax) {
    return hold(api.engine().shares().reserve(payer, bytesMin, bytesMax));
  }

  /** Runs a task that assembles stored items, while holding one of the permits for lists. */
  public <T> T withListingPermit(Supplier<T> task) {
    var permit = api.engine().shares().listings.take(payer, ApiRoutes.LISTING_WAIT_MS_MAX);
    try {
      return task.get();
    } finally {
      permit.end(0);
    }
  }

  /** Whether the route is read-only and the size of its response depends on the stored data. */
  boolean isListing() {
    var route = Routing.of(ctx);
    // Single keys are read often, and their values reserve their own share.
    return route.routeClass() == RouteClass.READ
        || (route.routeClass() == RouteClass.GATED_READ && route.feature() != Feature.KV);
  }

  void reservePage() {
    long bytesMax =
        Routing.of(ctx).responseBytesMax() > 0
            ? Routing.of(ctx).responseBytesMax()
            : LIST_BYTES_MAX;
    var responses = api.engine().shares().responses;
    // A small list must not fail because other tenants have used the budget up.
    chunkBytes = Math.min(bytesMax, responses.allowance(payer));
    if (chunkBytes == 0) {
      chunkBytes = reserve(TenantShares.SMALL_BYTES, bytesMax).bytes();
    } else {
      hold(responses.open(payer)).resize(chunkBytes);
    }
  }

  /** The size after which a chunk of a {@link StoredPage} ends. */
  long chunkBytes() {
    return chunkBytes;
  }

  /** The payload bytes after which a page ends, according to the route table. */
  public long pageBytes() {
    return Routing.of(ctx).responseBytesMax();
  }

  /** Releases the reservations for a response that has been serialised. */
  void releaseReserved() {
    for (var each : held) {
      if (each instanceof Share share && share.isOf(api.engine().shares().responses)) {
        share.close();
      }
    }
  }

  void release() throws Exception {
    for (var share : held) {
      share.close();
    }
  }

  /** The body, which holds its share of the budget until the response is sent. */
  public byte[] body() {
    if (heldBody == null) {
      heldBody = hold(api.bodies().read(ctx)).bytes();
    }
    return heldBody;
  }

  /**
   * Refuses a destructive call with inputs that its row in the route table does not list, and any
   * call whose query uses one of the {@link MissingFeatures}.
   */
  void refuseUnknownInputs() {
    var takes = Routing.of(ctx).takes();
    if (takes != null) {
      takes.check(ctx.req().getQueryString(), body());
    }
    MissingFeatures.refuse(Routing.of(ctx), ctx.req().getQueryString());
  }

  /** Hands the body to a function, which runs while the body holds its share of the budget. */
  public <T> T body(Function<byte[], T> reader) {
    if (heldBody != null) {
      return reader.apply(heldBody);
    }
    try (var body = api.bodies().read(ctx)) {
      return reader.apply(body.bytes());
    }
  }

  /** The body's fields. The response reports those that the handler never reads. */
  public Fields fields() {
    fields = Fields.of(body());
    return fields;
  }

  /** Like {@link #fields}, for a body with {@code operations}, which may also be a bare array. */
  public Fields batchFields() {
    fields = Fields.ofBatch(body());
    return fields;
  }

  /**
   * Records the inputs that the handler did not read. A destructive call has already refused them.
   */
  void collectIgnored() {
    if (Routing.of(ctx).takes() != null) {
      return;
    }
    if (query == null) {
      exchange.ignored.addQuery(exchange.query());
    } else {
      query.reportUnread(exchange.ignored);
    }
    if (fields != null) {
      fields.reportUnread(exchange.ignored);
    }
  }

  /** The body, a small JSON object. */
  public ObjectNode json() {
    return body(Json::readSmallObject);
  }

  /** The body, a JSON object whose encoding is checked first. */
  public ObjectNode utf8Json() {
    return body(ApiRequest::checkedJson);
  }

  private static ObjectNode checkedJson(byte[] body) {
    int invalid = Utf8.firstInvalid(body);
    if (invalid >= 0) {
      throw BodyScan.bad("invalid UTF-8 at byte " + invalid);
    }
    return agreed(body, Json.readSmallObject(body));
  }

  /**
   * Returns a body's parsed tree only if the proxy's parser, which enforces the limits, accepts the
   * body too. Jackson alone would also accept UTF-16 and overlong UTF-8.
   */
  public static ObjectNode agreed(byte[] body, ObjectNode tree) {
    if (body.length > 0) {
      var _ = BodyScan.whole(body);
    }
    return tree;
  }

  /** A field of a body that must be a string; null when it is absent or null. */
  public static String text(ObjectNode body, String field) {
    if (body.hasNonNull(field) && !body.get(field).isString()) {
      throw BodyScan.bad(field + " must be a string");
    }
    return body.path(field).stringValue(null);
  }

  /** The same for a field that must be there. */
  public static String requiredText(ObjectNode body, String field) {
    var text = text(body, field);
    if (text == null) {
      throw BodyScan.bad(field + " is missing");
    }
    return text;
  }

  /** A field of a body that must be true or false; false when it is absent or null. */
  public static boolean flag(ObjectNode body, String field) {
    if (body.hasNonNull(field) && !body.get(field).isBoolean()) {
      throw BodyScan.bad(field + " must be true or false");
    }
    return body.path(field).booleanValue(false);
  }
}
