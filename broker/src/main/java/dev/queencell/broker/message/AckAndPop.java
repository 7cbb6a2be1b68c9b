package dev.queencell.broker.message;

import dev.queencell.api.route.Route;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.Answers;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.broker.json.JsonOut;
import dev.queencell.broker.message.Pops.Pop;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Acknowledgements and the next pop in one request. Both enter the writer together, and so share a
 * commit. They stay two independent works: the acknowledgements commit while the pop waits, and
 * whatever happens to the pop, the answer tells their outcome.
 *
 * <p>The pop waits only while every acknowledgement has succeeded, so a client hears of a refusal
 * at once. A waiting request keeps neither its body nor a row for each acknowledgement.
 */
final class AckAndPop {
  private static final int SUMMARY_BYTES = 64;

  /** The JSON of the acknowledgements' outcome. */
  private final CompletableFuture<JsonOut> acknowledged;

  /** Null when the request pops nothing: the proxy has refused its pop, or pops are paused. */
  final Pop pop;

  /** The heap of the answer. */
  final Share share;

  /** The code of the proxy's refusal of the pop; null for none. */
  private final String refusedByProxy;

  /**
   * Starts the acknowledgements and the pop.
   *
   * @throws HttpProblem 400 when the body or the query is wrong; then nothing is started
   */
  AckAndPop(Engine engine, Pops pops, PopQuery popQuery, Query query, byte[] body) {
    var tenant = popQuery.request().tenant();
    var acks = AckBody.parseBatch(body);
    check(acks.items(), popQuery);
    refusedByProxy = query.text(Route.POP_REFUSED);
    boolean repeated = query.flag("again");
    var endBurst = engine.burst();
    CompletableFuture<List<AckOutcome>> outcomes;
    try {
      outcomes = engine.startAck(tenant, acks.group(), acks.items());
      pop = refusedByProxy == null && pops.paused(popQuery) == null ? pops.start(popQuery) : null;
    } finally {
      endBurst.run();
    }
    share = pop == null ? engine.shares().answers.open(tenant) : pop.share;
    acknowledged =
        outcomes.whenComplete(this::endWaitUnlessDone).thenApply(all -> summary(all, repeated));
  }

  /** With their leases the acknowledgements can be sent twice, as the route's row promises. */
  private static void check(List<AckItem> items, PopQuery popQuery) {
    Pops.checkNames(popQuery);
    if (popQuery.request().autoAck()) {
      throw HttpProblem.badRequest("bad query: a pop with acknowledgments takes no autoAck");
    }
    if (items.isEmpty()) {
      throw BodyScan.bad("acknowledgments is empty; a pop without any is a GET");
    }
    for (int i = 0; i < items.size(); i++) {
      var leaseId = items.get(i).leaseId();
      if (leaseId == null || leaseId.isEmpty()) {
        throw BodyScan.bad("acknowledgments[%d].leaseId is missing".formatted(i));
      }
    }
  }

  private void endWaitUnlessDone(List<AckOutcome> outcomes, Throwable failure) {
    if (pop != null && (failure != null || !outcomes.stream().allMatch(AckOutcome::success))) {
      pop.endWait.run();
    }
  }

  /**
   * Writes the acknowledgements' outcome.
   *
   * @param repeated an earlier try may have settled the leases, which would explain any refusal
   */
  private static JsonOut summary(List<AckOutcome> outcomes, boolean repeated) {
    var out = new JsonOut(SUMMARY_BYTES).raw('{').field("refused").raw('[');
    int succeeded = 0;
    int deadLettered = 0;
    for (int i = 0; i < outcomes.size(); i++) {
      var outcome = outcomes.get(i);
      if (outcome.success()) {
        succeeded++;
        deadLettered += outcome.deadLettered() ? 1 : 0;
      } else {
        out.comma().raw('{').field("index").number(i);
        AckAnswer.writeError(outcome, out);
        out.raw('}');
      }
    }
    out.raw(']').field("succeeded").number(succeeded);
    out.field("deadLettered").number(deadLettered);
    return (repeated ? out.field("repeated").bool(true) : out).raw('}');
  }

  /** Ends when the acknowledgements are durable, or have failed. */
  CompletableFuture<?> acknowledged() {
    return acknowledged;
  }

  /**
   * Waits for the acknowledgements.
   *
   * @throws RuntimeException what they failed with; the pop is taken back then
   */
  void awaitAcknowledged() {
    try {
      Answers.await(acknowledged);
    } catch (RuntimeException e) {
      if (pop != null && pop.claim()) {
        pop.abandon();
      }
      throw e;
    }
  }

  /**
   * The reply, once the acknowledgements and the pop have ended. The caller that fails to send the
   * reply calls {@link #abandon}.
   *
   * @param clientLeft the pop is taken back, since its client may not read the reply
   * @throws RuntimeException as {@link #awaitAcknowledged}
   */
  Reply reply(boolean clientLeft) {
    awaitAcknowledged();
    boolean claimed = pop != null && pop.claim();
    if (claimed && clientLeft) {
      pop.abandon();
    }
    var answer = claimed && !clientLeft ? popped() : nothing(refusedByProxy);
    return Reply.of(200, answer.field("acknowledged").raw(acknowledged.join()).raw('}'));
  }

  /** The pop's part of the answer, without the closing brace. */
  private JsonOut popped() {
    PopResult result;
    try {
      result = pop.result().join();
    } catch (CompletionException e) {
      return switch (e.getCause()) {
        case HttpProblem refusal ->
            nothing(Objects.requireNonNullElse(refusal.code(), "bad_request"));
        case EngineUnavailableException _ -> nothing("unavailable");
        default -> throw e;
      };
    }
    return result.claims().isEmpty() ? nothing(null) : pop.write(result).reopen();
  }

  private static JsonOut nothing(String refusal) {
    var out = new JsonOut(2 * SUMMARY_BYTES).raw('{').field("messages").raw('[').raw(']');
    return refusal == null ? out : out.field(Route.POP_REFUSED).string(refusal);
  }

  /** Releases the messages that were leased for an answer that its client does not get. */
  void abandon() {
    if (pop != null) {
      pop.abandon();
    }
  }
}
