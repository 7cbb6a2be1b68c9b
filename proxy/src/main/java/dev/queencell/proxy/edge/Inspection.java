package dev.queencell.proxy.edge;

import dev.queencell.api.json.Members;
import dev.queencell.api.route.Feature;
import dev.queencell.api.route.Operation;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.body.Messages;
import dev.queencell.proxy.body.PushScan;
import dev.queencell.proxy.directory.ClusterStatus;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Inspects the JSON body of one request for what it would store, such as the number and size of its
 * messages, and checks that against the limits of the tenant's plan.
 */
record Inspection(ProxyExchange exchange) {
  /** Whether a request of this operation can be a pure settlement, depending on its body. */
  static boolean maySettle(Operation operation) {
    return operation == Operation.TRANSACTION || operation == Operation.KV_BATCH;
  }

  /** Whether a small body has only acknowledgements, or only renewals and releases of locks. */
  static boolean onlySettles(Operation operation, byte[] body) {
    var request = Members.of(body, "operations", "kv", "timers", "op", "type");
    boolean locks = operation == Operation.KV_BATCH;
    return request.size("kv") + request.size("timers") == 0
        && request.size("operations") > 0
        && request.all("operations", locks ? Inspection::settlesLock : Inspection::acknowledges);
  }

  private static boolean settlesLock(Members operation) {
    var op = operation.text("op");
    return "renew".equals(op) || "release".equals(op);
  }

  private static boolean acknowledges(Members operation) {
    return "ack".equals(operation.text("type"));
  }

  /**
   * Applies the limits of the request's operation. Never blocks for a {@linkplain
   * Operation#isFrequent frequent} operation; others may wait for the broker.
   *
   * @param body is read only for an operation that has such limits
   */
  void check(Supplier<byte[]> body) {
    var limits = exchange.limits;
    switch (exchange.route.operation()) {
      case PUSH -> push(body.get());
      case EPHEMERAL_PUSH -> pushEphemeral(body.get());
      case TRANSACTION -> mixed(body.get(), PushScan.Shape.TRANSACTION);
      case STREAMS_CYCLE -> mixed(body.get(), PushScan.Shape.CYCLE);
      case KV_BATCH -> mixed(body.get(), PushScan.Shape.KV);
      case TIMERS_BATCH -> mixed(body.get(), PushScan.Shape.TIMERS);
      case FETCH -> exchange.waiting = PopQuery.ofFetch(body.get());
      case CONFIGURE -> new ManagementBodies(limits).configure(body.get());
      case DLQ_REPLAY -> new ManagementBodies(limits).replay(body.get());

      case TARGET_PUT -> target(body);
      case KV_PUT, TRACES_WRITE, EPHEMERAL_POP, POP -> {
        // A write can then be retried. For a pop, the watch for a disconnect reads the connection.
        var _ = body.get();
      }
      default -> {
        // No limit of the proxy depends on the body, which passes unread.
      }
    }
  }

  /** Applies the operator's mode. The broker refuses a URL that is malformed. */
  private void target(Supplier<byte[]> body) {
    var policy = exchange.edge.policy.targets();
    if (!policy.isOn()) {
      throw new HttpProblem(
          403,
          "this cell calls no targets; its operator can switch them on with up --targets",
          "targets_off");
    }
    var objection =
        Optional.ofNullable(Members.of(body.get(), "url").text("url")).flatMap(policy::objection);
    if (objection.isPresent()) {
      throw new HttpProblem(400, "url: " + objection.get(), "target_url_refused");
    }
  }

  /** A push that can't be read is left for the broker to refuse. */
  private void push(byte[] body) {
    var found = scan(body, PushScan.Shape.PUSH);
    if (found != null) {
      exchange.limits.admit(checked(found, PushScan.Shape.PUSH));
    }
  }

  /**
   * Ephemeral messages count for the message rate, but not for the quotas of queues and storage.
   */
  private void pushEphemeral(byte[] body) {
    var found = scan(body, PushScan.Shape.EPHEMERAL);
    if (found != null) {
      exchange.limits.takeMessages(checked(found, PushScan.Shape.EPHEMERAL).count());
    }
  }

  private PushScan.Found scan(byte[] body, PushScan.Shape shape) {
    var cluster = exchange.cluster();

    var found = PushScan.scan(body, shape);
    if (found == null) {
      exchange.edge.notes.unreadable(cluster);
    }
    return found;
  }

  private Messages checked(PushScan.Found found, PushScan.Shape shape) {
    exchange.limits.checkSizes(found.messages(), shape != PushScan.Shape.CYCLE);
    return found.messages();
  }

  /** Adds a header to the refusal of a batch of timers that shows how to cancel a timer. */
  void hintAtCancelling() {
    if (exchange.route.is(Operation.TIMERS_BATCH)) {
      exchange.http.responseHeader(
          "x-queen-timers-hint", "DELETE /api/v1/timers/:queue/:timerKey cancels a timer");
    }
  }

  /**
   * Checks a body that may have key-value or timer operations beside messages. It passes a push
   * block if it adds no data.
   */
  private void mixed(byte[] body, PushScan.Shape shape) {
    var found = scan(body, shape);
    var messages = found == null ? null : checked(found, shape);
    HttpProblem block = Gatekeeper.pushBlock(exchange.cluster());
    if (block != null && !passesBlock(found, shape) && !passesMonth(found, shape, body)) {
      hintAtCancelling();
      throw block;
    }
    if (found == null) {
      if (shape == PushScan.Shape.TRANSACTION) {
        // The broker can't read it either, and responds in the format of a transaction.
        return;
      }
      throw Refusals.invalidRequest(PushScan.whyUnreadable(body, shape));
    }
    var state = found.state();
    if (state.hasKv()) {
      Gatekeeper.require(exchange.cluster(), Feature.KV);
    }
    if (state.hasTimers()) {
      Gatekeeper.require(exchange.cluster(), Feature.TIMERS);
    }
    if (found.messages().count() > 0) {
      exchange.limits.admit(messages);
    }
  }

  /**
   * A used-up month stops new messages, but not a worker that acknowledges its job and stores the
   * result: the refusal would fail the job until it is a dead letter.
   */
  private boolean passesMonth(PushScan.Found found, PushScan.Shape shape, byte[] body) {
    if (exchange.cluster().status() == ClusterStatus.PUSH_BLOCKED
        || shape != PushScan.Shape.TRANSACTION
        || found == null
        || found.messages().count() > 0
        || found.state().hasTimers()) {
      return false;
    }
    var request = Members.of(body, "operations", "type");
    return request.size("operations") > 0 && request.all("operations", Inspection::acknowledges);
  }

  private static boolean passesBlock(PushScan.Found found, PushScan.Shape shape) {
    return found != null
        && found.messages().count() == 0
        && !found.state().grows()
        && (shape == PushScan.Shape.CYCLE || found.state().hasKv() || found.state().hasTimers());
  }
}
