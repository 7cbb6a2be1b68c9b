package dev.queencell.broker.api.http;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Slice;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.selector.MessageCount;
import dev.queencell.platform.HttpProblem;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One HTTP request and its response, as a route sees them. It hides whether the request runs on a
 * selector (event loop) or on its own thread, so a route is written once, as a chain of callbacks
 * called steps. {@link #readBody} and {@link #then} schedule the next step, and exactly one step
 * responds, with a {@code send} method or {@link #fail}.
 *
 * <p>The object holds one memory reservation: first the body's, then that of a large response until
 * the client has read it. As an executor it runs tasks on the thread of the steps; all other
 * methods must be called on that thread.
 */
public abstract sealed class BrokerExchange implements Executor
    permits SelectorExchange, ThreadExchange {
  /** The memory reservation; null if there is none. */
  Share share;

  private Runnable onEnd;

  /** Parsed on first use. */
  private QueueCaps caps;

  /** The fields and parameters that the request's parsers have skipped. */
  public final IgnoredFields ignored = new IgnoredFields();

  /** The value of a header field; null for none. */
  public abstract String header(String name);

  /** The values of all header fields with a name, in their order. */
  public abstract List<String> headerValues(String name);

  /** Whether a header field comes more than once. */
  abstract boolean repeats(String name);

  /** The query string, not decoded; null for none. */
  public abstract String query();

  /** The subject of the request's token; null without one. */
  public abstract String subject();

  /** The {@link #subject}, as it is stored with the request's messages. */
  public final Slice producer() {
    return subject() == null ? null : Slice.utf8(subject());
  }

  /** The address of the client; null over a link. */
  abstract String address();

  /** The caller that a proxy or standby reports, else the client's address and token subject. */
  public final Caller caller() {
    var origin = header(Caller.HEADER);
    if (origin == null) {
      origin = address();
      if (origin != null && subject() != null) {
        origin += " " + URLEncoder.encode(subject(), StandardCharsets.UTF_8);
      }
    }
    return new Caller(origin, header("User-Agent"));
  }

  /** The lease id that a proxy or standby assigned to a pop; null for none. */
  public final UUID leaseId() {
    var named = header(OwnerForward.LEASE_HEADER);
    return named == null ? null : Uuids.parse(named);
  }

  /** The limits on queues and partitions that a proxy sent with this request. */
  public final QueueCaps caps() {
    if (caps == null) {
      var sent = QueueCaps.of(this::header);
      caps = Tenancy.hasGrants(header(Tenancy.HEADER)) ? sent.hidingUse() : sent;
    }
    return caps;
  }

  /** Reports to a proxy in shadow mode which of the {@link #caps} the request exceeded, if any. */
  public final void nameExceededCap() {
    if (caps != null && caps.exceeded() != null) {
      responseHeader(PlanHeaders.LIMITED, caps.exceeded().column());
    }
  }

  /** Whether the request has a thread of its own, so that its steps may block. */
  public abstract boolean hasThread();

  /** Runs a route's first step. A step that throws fails the request. */
  public abstract void serve(Consumer<BrokerExchange> route);

  /**
   * Runs a step with the body, once that has its share of the {@link BodyBudget} and has arrived.
   *
   * @param failed gets the refusal of the body, or what the step throws
   */
  public abstract void readBody(Consumer<byte[]> step, Consumer<RuntimeException> failed);

  public final void readBody(Consumer<byte[]> step) {
    readBody(step, this::fail);
  }

  /** Returns the body's bytes to the budget. The request can't be forwarded to an owner then. */
  public void releaseBody() {
    share.resize(0);
  }

  /**
   * Runs a step with a future's value, at once if the future is done.
   *
   * @param failed gets the future's failure, or what the step throws
   */
  public final <T> void then(
      CompletableFuture<T> future, Consumer<T> step, Consumer<RuntimeException> failed) {
    if (!future.isDone()) {
      var _ = future.whenCompleteAsync((_, _) -> then(future, step, failed), this);
      return;
    }
    try {
      step.accept(future.join());
    } catch (CompletionException e) {
      failed.accept(e.getCause() instanceof RuntimeException cause ? cause : e);
    } catch (RuntimeException e) {
      failed.accept(e);
    } catch (Error e) {
      // The future would swallow the error, and the request would never end.
      failed.accept(new CompletionException(e));
    }
  }

  public final <T> void then(CompletableFuture<T> future, Consumer<T> step) {
    then(future, step, this::fail);
  }

  /**
   * Runs a step with the result of a task. A task that needs a thread, because it may block or take
   * long, gets a virtual one unless the request has its own. The task must not respond.
   *
   * @param failed gets what the task or the step throws
   */
  public final <T> void compute(
      boolean needsThread, Supplier<T> task, Consumer<T> step, Consumer<RuntimeException> failed) {
    Executor executor = needsThread && !hasThread() ? Thread::startVirtualThread : Runnable::run;
    then(CompletableFuture.supplyAsync(task, executor), step, failed);
  }

  /**
   * Watches for the client's disconnect or half-close, and reports an earlier one at once.
   *
   * @param onGone runs on any thread, under the connection's lock
   */
  abstract ClientWatch watch(Runnable onGone);

  /**
   * Whether the client has closed or half-closed, even if no {@link #watch} has reported it yet.
   */
  public abstract boolean hasClientEnded();

  public abstract void responseHeader(String name, String value);

  /** Reports the messages that a proxy bills for the response; with null the proxy counts them. */
  public void responseCount(MessageCount count) {}

  public final void send(int status, JsonOut json) {
    var named = nameIgnored(json);
    send(status, named.buffer(), named.size());
  }

  /** Lists the {@link #ignored} fields in a response header; false when there are none. */
  public final boolean nameIgnored() {
    if (ignored.isEmpty()) {
      return false;
    }
    responseHeader(IgnoredFields.HEADER, ignored.headerValue());
    return true;
  }

  /** Lists the ignored fields in the header and in a serialised body; returns the body to send. */
  public final JsonOut nameIgnored(JsonOut json) {
    return nameIgnored() ? ignored.addTo(json) : json;
  }

  /** Responds with JSON, or with the {@code Content-Type} that was set. */
  public final void send(int status, byte[] body, int length) {
    send(status, body, length, () -> {});
  }

  /**
   * Responds with 200, replacing the body's share with the given one.
   *
   * @param onFailed is called when the response could not be written
   */
  public final void send(byte[] body, int length, Share responseShare, Runnable onFailed) {
    if (share != null) {
      share.close();
    }
    share = responseShare;
    send(200, body, length, onFailed);
  }

  private void send(int status, byte[] body, int length, Runnable onFailed) {
    if (share != null) {
      share.resize(length > TenantShares.SMALL_BYTES ? body.length : 0);
    }
    write(status, body, length, onFailed);
  }

  /**
   * Responds with 200, and keeps the body's share unchanged until the response has left memory. For
   * a route that counts the stored values of its response in a share of its own.
   */
  public final void sendKeepingShare(JsonOut json) {
    write(200, json.buffer(), json.size(), () -> {});
  }

  /** Responds with the status and headers of a refusal, and a body in the route's own format. */
  public final void refuse(HttpProblem problem, byte[] body) {
    problem.headers(this::responseHeader);
    send(problem.status(), body, body.length);
  }

  abstract void write(int status, byte[] body, int length, Runnable onFailed);

  /** Responds with 204. */
  public abstract void sendNothing();

  /** Responds with the native API's error for a failure, see {@link Refusals}. */
  public abstract void fail(RuntimeException failure);

  /** Sets the one action that runs once the response has left memory, however the request ends. */
  public final void onEnd(Runnable action) {
    onEnd = action;
  }

  final void end() {
    if (share != null) {
      share.close();
    }
    var action = onEnd;
    onEnd = null;
    if (action != null) {
      action.run();
    }
  }
}
