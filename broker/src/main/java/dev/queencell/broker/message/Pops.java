package dev.queencell.broker.message;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.MessageTerms;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopTicket;
import dev.queencell.broker.http.ApiConfig;
import dev.queencell.broker.http.HttpCounters;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.http.OwnerForward;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Uuids;
import dev.queencell.broker.json.JsonOut;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.store.Caller;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.platform.Numbers;
import dev.queencell.platform.Waits;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Pops from their query to their {@link Reply}, whether {@link AsyncMessages} or {@link PopRoutes}
 * has read them. The first of four things ends a pop: messages, its deadline, an operator who
 * pauses pops, or the end of its client. Messages that do not get on the wire go back to the
 * engine.
 *
 * <p>A client that has closed its connection looks the same as one that has only ended its sending
 * side. Both get an answer: an empty one, and leased messages go back; or the messages that {@code
 * autoAck} has already completed.
 *
 * <p>A parked pop without a thread costs its ticket and its connection. One thread checks the long
 * waits: it watches their connections, and ends those that the engine has not answered by their
 * deadline.
 */
public final class Pops implements AutoCloseable {
  /** A pop's answer must not be served again from an HTTP cache. */
  static final String CACHE_CONTROL = "Cache-Control";

  static final String NO_STORE = "no-store";

  /** The engine is asked to end a wait this much before the client's deadline. */
  private static final long ENGINE_MARGIN_MS = 25;

  /**
   * A pop that the engine has not answered this much before the client's deadline is given up;
   * without a thread, at the next periodic check.
   */
  private static final long DEADLINE_MARGIN_MS = 10;

  /**
   * The shortest deadline of a pop. With a shorter one, a client whose timeout is below the time of
   * a slow commit would never get its messages.
   */
  private static final long DEADLINE_MS_MIN = 1000;

  /** A pop that finds messages ends sooner; watching a connection costs the selector a turn. */
  private static final long WATCH_AFTER_MS = 10;

  private final Engine engine;
  private final Maintenance maintenance;
  private final PayloadCipher cipher;
  private final ApiConfig config;
  private final HttpCounters counters;
  private final Waits parked = new Waits("parked-pops");

  public Pops(
      Engine engine,
      Maintenance maintenance,
      PayloadCipher cipher,
      ApiConfig config,
      HttpCounters counters) {
    this.engine = engine;
    this.maintenance = maintenance;
    this.cipher = cipher;
    this.config = config;
    this.counters = counters;
  }

  /** Reads a pop; {@code header} gives a header field of the request, or null. */
  PopQuery query(
      UUID tenant,
      String queue,
      String partition,
      Query query,
      UnaryOperator<String> header,
      Caller caller) {
    var leaseId = header.apply(OwnerForward.LEASE_HEADER);
    var lease = leaseId == null ? null : Uuids.parse(leaseId);
    int groupsMax = PlanHeaders.limit(header, PlanHeaders.GROUPS_MAX);
    int openMax = PlanHeaders.limit(header, PlanHeaders.OPEN_MESSAGES_MAX);
    var bytesMax = header.apply(PlanHeaders.RETAINED_BYTES_MAX);
    var terms =
        MessageTerms.ordinary(openMax)
            .deferring(
                bytesMax == null
                    ? Long.MAX_VALUE
                    : Numbers.parse(bytesMax, 0, Long.MAX_VALUE).orElse(0));
    return PopQuery.of(tenant, queue, partition, query, lease, groupsMax, terms, caller, config);
  }

  /** The reply while an operator has paused pops; else null. Only conflating consumers are told. */
  Reply paused(PopQuery query) {
    if (!maintenance.popPaused()) {
      return null;
    }
    return query.request().conflation() ? Reply.ok(PopAnswer.paused()) : Reply.NOTHING;
  }

  /** Checks the names from the path, and starts the pop. */
  Pop start(PopQuery query) {
    var request = query.request();
    checkNames(query);
    var pop = new Pop(engine.pop(request), query, request.queue() == null ? "" : request.queue());
    maintenance.onPopPause(pop.endWait);
    return pop;
  }

  /** Refuses a name from the path that can't be stored. */
  static void checkNames(PopQuery query) {
    var request = query.request();
    if (request.queue() != null) {
      Names.text(request.queue(), "queue");
    }
    if (request.partition() != null) {
      Names.text(request.partition(), "partition");
    }
  }

  /** How long the engine may park a pop whose client waits for {@code timeoutMs}. */
  static long engineWaitMs(long timeoutMs) {
    return timeoutMs - Math.min(ENGINE_MARGIN_MS, timeoutMs / 10);
  }

  /** When a pop is given up whose engine does not answer. */
  static long deadlineMs(long timeoutMs) {
    return Math.max(DEADLINE_MS_MIN, timeoutMs - DEADLINE_MARGIN_MS);
  }

  /** A pop under way. */
  final class Pop {
    private final PopTicket ticket;
    private final PopQuery query;
    private final String queue;
    private final long deadlineNanos;
    private final AtomicBoolean over = new AtomicBoolean();

    /** As {@link PopTicket#endWait}. */
    final Runnable endWait;

    /** The heap of its answer, from the result until the client has taken it. */
    final Share share;

    private Runnable onGone;

    /** Opens the watch of a long wait; null after the first periodic check. */
    private Function<Runnable, ClientWatch> longWatch;

    /** Confined to the thread that parks and answers the pop. */
    private ClientWatch initialWatch;

    /** Guarded by this. */
    private ClientWatch lateWatch;

    private Pop(PopTicket ticket, PopQuery query, String queue) {
      this.ticket = ticket;
      this.endWait = ticket::endWait;
      this.query = query;
      this.queue = queue;
      this.share = engine.shares().answers.open(query.request().tenant());
      // On the engine's thread, which gives up its own share right afterwards.
      var _ = ticket.result().thenAccept(result -> share.resize(result.sharedBytes()));
      this.deadlineNanos = System.nanoTime() + deadlineMs(query.timeoutMs()) * 1_000_000;
    }

    CompletableFuture<PopResult> result() {
      return ticket.result();
    }

    /** Whether it waits for messages. */
    boolean waits() {
      return query.longPoll() && !ticket.result().isDone();
    }

    /**
     * Parks a pop that has no thread, and registers it for the periodic check.
     *
     * @param watch opens a watch on the client now
     * @param longWatch opens a costlier watch when the wait gets long
     * @param onGone answers in place of the result, when the client has left
     */
    void park(
        Function<Runnable, ClientWatch> watch,
        Function<Runnable, ClientWatch> longWatch,
        Runnable onGone) {
      this.longWatch = longWatch;
      this.onGone = onGone;
      initialWatch = watch.apply(this::gone);
      parked.add(this::check);
    }

    /**
     * Watches the client of a pop that does not wait.
     *
     * @param mayHold the engine may hold the pop briefly for the next messages
     * @param onGone as in {@link #park}
     */
    void poll(Function<Runnable, ClientWatch> watch, boolean mayHold, Runnable onGone) {
      this.onGone = onGone;
      ticket.allowHold(mayHold);
      initialWatch = watch.apply(this::gone);
    }

    /** Waits on the request's own thread until there is a result, or the client has left. */
    void await(Function<Runnable, ClientWatch> watch) throws InterruptedException {
      var ended = new CountDownLatch(1);
      var _ = result().whenComplete((result, failure) -> ended.countDown());
      // Auto-acknowledged messages can't be released again, so that client is watched at once.
      long unwatchedMs = query.request().autoAck() ? 0 : WATCH_AFTER_MS;
      if (waits() && !ended.await(unwatchedMs, TimeUnit.MILLISECONDS)) {
        onGone = ended::countDown;
        initialWatch = watch.apply(this::gone);
        if (!ended.await(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          ticket.endWait();
        }
      }
      ended.await();
    }

    private boolean check(long nanoTime) {
      if (longWatch != null) {
        openLongWatch();
        longWatch = null;
      }
      if (!over.get() && nanoTime - deadlineNanos >= 0) {
        endWait.run();
      }
      return over.get();
    }

    private synchronized void openLongWatch() {
      if (!over.get()) {
        lateWatch = longWatch.apply(this::gone);
      }
    }

    /** Claims the right to answer, and ends the watches; false when the client has left. */
    boolean claim() {
      if (!over.compareAndSet(false, true)) {
        return false;
      }
      maintenance.forget(endWait);
      if (initialWatch != null) {
        initialWatch.close();
        synchronized (this) {
          if (lateWatch != null) {
            lateWatch.close();
          }
        }
      }
      return true;
    }

    /** The reply to a result. Whoever fails to send it calls {@link #abandon}. */
    Reply reply(PopResult result) {
      return result.claims().isEmpty() ? empty(result.policy()) : Reply.of(200, write(result));
    }

    /** The answer for a result that has messages. */
    JsonOut write(PopResult result) {
      try {
        var json = PopAnswer.write(result, queue, query.request().group(), query.chosen(), cipher);
        counters.popAnswerBytes.add(json.size());
        if (result.sharedBytes() > 0) {
          ticket.copied();
        }
        return json;
      } catch (RuntimeException | Error e) {
        abandon();
        throw e;
      }
    }

    private Reply empty(PopResult.Policy policy) {
      var paused = paused(query);
      if (paused != null) {
        return paused;
      }
      if (policy.limited()) {
        return Reply.LIMITED;
      }
      return policy.conflation() || policy.conflict()
          ? Reply.ok(PopAnswer.empty(policy, queue, query.request().group()))
          : Reply.NOTHING;
    }

    private void gone() {
      if (query.request().autoAck()) {
        counters.popsAbandoned.increment();
        ticket.endWait();
      } else if (over.compareAndSet(false, true)) {
        maintenance.forget(endWait);
        abandon();
        onGone.run();
      }
    }

    /** Cancels the pop, and releases the messages that were leased for it. */
    void abandon() {
      counters.popsAbandoned.increment();
      ticket.cancel();
      share.close();
    }
  }

  /** Stops the periodic check; the engine answers the parked pops when it closes. */
  @Override
  public void close() {
    parked.close();
  }
}
