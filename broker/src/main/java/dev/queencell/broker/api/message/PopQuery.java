package dev.queencell.broker.api.message;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.route.PopBatch;
import dev.queencell.api.targets.TargetCall;
import dev.queencell.broker.api.http.ApiConfig;
import dev.queencell.broker.api.http.ApiConfig.Autopilot.Mode;
import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.Tenancy.Access;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.platform.HttpProblem;
import java.util.Locale;
import java.util.function.UnaryOperator;

/**
 * A pop request parsed from its path and query parameters, with defaults applied.
 *
 * @param timeoutMs clamped to the limit; applies only to a long poll
 */
record PopQuery(PopRequest request, boolean longPoll, long timeoutMs, PopResponse.Chosen chosen) {
  /** The engine ends a wait this long before the client's deadline. */
  private static final long ENGINE_MARGIN_MS = 25;

  /** A pop without a result this long before the client's deadline is overdue. */
  private static final long DEADLINE_MARGIN_MS = 10;

  /**
   * The shortest deadline of a pop. With a shorter one, a client whose timeout is below the time of
   * a slow commit would never get its messages.
   */
  private static final long DEADLINE_MS_MIN = 1000;

  /**
   * Parses the parameters and headers, but leaves the path to {@link #checkNames}.
   *
   * @param queue null for a discovery pop
   * @param partition null for any
   * @throws HttpProblem 400 when a value is invalid, or values contradict each other; 403 when the
   *     grants do not allow the pop
   */
  static PopQuery of(
      BrokerExchange exchange,
      Access access,
      String queue,
      String partition,
      Query query,
      ApiConfig config) {
    MissingFeatures.refuse(query);
    var group = query.text("consumerGroup");
    boolean autoAck = query.flag("autoAck");
    boolean queueMode = group == null || group.equals(PopRequest.QUEUE_MODE);
    boolean conflation = query.flag("conflation");
    if (conflation && (group == null || autoAck)) {
      throw HttpProblem.badRequest("conflation needs a consumerGroup and no autoAck");
    }
    var from = query.text("subscriptionFrom");
    int batch =
        Math.clamp(query.integer("batch", PopBatch.byDefault(query::flag)), 1, Limits.BATCH_MAX);
    int partitions = query.integer("partitions", 1);
    boolean longPoll = query.flag("wait");
    long timeoutMs =
        Math.clamp(
            (long) query.integer("timeout", config.popDefaultTimeoutMs()), 0, Limits.WAIT_MS_MAX);
    int leaseSeconds = Math.min(query.integer("leaseSeconds", 0), Limits.LEASE_SECONDS_MAX);
    var groupName = queueMode ? PopRequest.QUEUE_MODE : Names.checked(group, "consumerGroup");
    access.grants().requireConsume(queue, partition, groupName);
    boolean fromNew =
        fromNew(query.text("subscriptionMode"), from, config.subscribeFromNew()) && !queueMode;
    var fromInstant = queueMode || from == null ? null : Times.parse(from);
    boolean piloted = query.flag("autopilot") && group != null && !conflation;
    var namespace = query.storable("namespace");
    var task = query.storable("task");

    // Autopilot chooses the parameters that a pop of a whole queue has not sent.
    var mode = piloted && queue != null && partition == null ? config.autopilot().mode() : Mode.OFF;
    var chosen =
        new PopResponse.Chosen(
            mode == Mode.ON && query.text("batch") == null ? config.autopilot().batch() : 0,
            mode == Mode.ON && longPoll && query.text("timeout") == null ? timeoutMs : 0);
    UnaryOperator<String> header = exchange::header;
    var request =
        new PopRequest(
            access.tenant(),
            new PopRequest.Source(
                queue, partition, queue == null ? namespace : null, queue == null ? task : null),
            new PopRequest.Subscriber(
                groupName, fromNew, fromInstant, conflation, choosesJobs(query)),
            new PopRequest.Batch(
                chosen.batch() > 0 ? chosen.batch() : batch,
                partitions,
                query.text("partitions") == null ? width(mode) : PopRequest.Width.SENT),
            new PopRequest.Lease(autoAck, leaseSeconds, exchange.leaseId(), exchange.caller()),
            longPoll ? engineWaitMs(timeoutMs) : 0,
            new PopRequest.Allowed(
                access.grants().mayConsume(queue, null, groupName),
                PlanHeaders.limit(header, PlanHeaders.GROUPS_MAX),
                limits(header)));
    return new PopQuery(request, longPoll, timeoutMs, chosen);
  }

  private static boolean choosesJobs(Query query) {
    return switch (query.text("defaultDelivery")) {
      case "jobs" -> true;
      case "span" -> false;
      case null -> false;
      default -> throw HttpProblem.badRequest("defaultDelivery must be \"jobs\" or \"span\"");
    };
  }

  private static MessageLimits limits(UnaryOperator<String> header) {
    var limits =
        MessageLimits.ordinary(PlanHeaders.limit(header, PlanHeaders.OPEN_MESSAGES_MAX))
            .deferring(TenantLimits.retainedBytesMax(header));
    var call = TargetCall.parse(header.apply(InternalHeader.TARGET.field));
    return call == null ? limits : limits.ofTarget(call.revision());
  }

  /** How long the engine may park a pop whose client waits for {@code timeoutMs}. */
  static long engineWaitMs(long timeoutMs) {
    return timeoutMs - Math.min(ENGINE_MARGIN_MS, timeoutMs / 10);
  }

  /** The time after which a pop ends although the engine has not responded. */
  static long deadlineMs(long timeoutMs) {
    return Math.max(DEADLINE_MS_MIN, timeoutMs - DEADLINE_MARGIN_MS);
  }

  /** Refuses a name from the path that can't be stored. */
  void checkNames() {
    if (request.queue() != null) {
      Names.text(request.queue(), "queue");
    }
    if (request.partition() != null) {
      Names.text(request.partition(), "partition");
    }
  }

  /** The queue name in the response; empty for a discovery pop. */
  String queueShown() {
    return request.queue() == null ? "" : request.queue();
  }

  /** How the number of partitions is chosen when the client has not sent it. */
  private static PopRequest.Width width(Mode autopilot) {
    return switch (autopilot) {
      case ON -> PopRequest.Width.AUTOPILOT;
      case SHADOW -> PopRequest.Width.SHADOW;
      case OFF -> PopRequest.Width.DEFAULT;
    };
  }

  private static boolean fromNew(String mode, String from, boolean fallback) {
    if ("now".equalsIgnoreCase(from)) {
      return true;
    }
    if (mode == null) {
      return fallback;
    }
    return switch (mode.toLowerCase(Locale.ROOT)) {
      // Synonyms from older clients and from Kafka.
      case "new", "new-only", "new_only", "latest" -> true;
      // "all", and any other value that clients send: none of them means to skip existing messages.
      default -> false;
    };
  }
}
