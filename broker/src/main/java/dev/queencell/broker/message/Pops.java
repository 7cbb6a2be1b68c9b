package dev.queencell.broker.message;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopTicket;
import dev.queencell.broker.http.BrokerExchange;
import dev.queencell.broker.http.HttpCounters;
import dev.queencell.broker.http.LongPoll;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.store.Timeline;
import dev.queencell.platform.Waits;
import java.util.concurrent.TimeUnit;

/**
 * The engine's pops as {@link LongPoll}s, for the native API and for SQS. The first of four things
 * ends a pop: messages, its deadline, an operator who pauses pops, or its client's disconnect.
 *
 * <p>The engine ends a wait on time. While it can't, as between terms, one thread ends the overdue
 * waits at its next periodic check. Thread-safe.
 */
public final class Pops implements AutoCloseable {
  private final Engine engine;
  private final Maintenance maintenance;
  private final HttpCounters counters;
  private final Waits deadlines = new Waits("parked-pops");

  public Pops(Engine engine, Maintenance maintenance, HttpCounters counters) {
    this.engine = engine;
    this.maintenance = maintenance;
    this.counters = counters;
  }

  /** How the times of popped messages relate to the wall clock. */
  public Timeline timeline() {
    return engine.timeline();
  }

  /** Whether an operator has paused pops. */
  public boolean arePaused() {
    return maintenance.popPaused();
  }

  /** Hands a pop to the engine. Its client is watched from {@link Pop#then} on. */
  public Pop start(BrokerExchange exchange, PopRequest request) {
    var pop = new Pop(exchange, request, engine.pop(request));
    maintenance.onPopPause(pop.endWait);
    return pop;
  }

  /** A pop under way. */
  public final class Pop extends LongPoll<PopResult> {
    private final BrokerExchange exchange;
    private final PopTicket ticket;
    private final boolean autoAck;

    /** As {@link PopTicket#endWait}. */
    final Runnable endWait;

    /** The heap of the answer, from the engine's result until the client has taken it. */
    private final Share share;

    private Pop(BrokerExchange exchange, PopRequest request, PopTicket ticket) {
      super(exchange, ticket.result());
      this.exchange = exchange;
      this.ticket = ticket;
      this.autoAck = request.autoAck();
      this.endWait = ticket::endWait;
      this.share = engine.shares().responses.open(request.tenant());
      var _ = ticket.result().thenAccept(this::takeOverShare);
    }

    /**
     * Runs on the engine's thread, which gives up its own share right afterwards. The answer may
     * have sized the share by then, so a result without one leaves it alone.
     */
    private void takeOverShare(PopResult result) {
      if (result.sharedBytes() > 0) {
        share.resize(result.sharedBytes());
      }
    }

    /** Ends the wait after a time, and again at each check: a commit may be in doubt later. */
    public void endWaitAfter(long deadlineMs) {
      if (ticket.result().isDone()) {
        return;
      }
      long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(deadlineMs);
      deadlines.add(
          nanoTime -> {
            if (isWaiting() && nanoTime - deadlineNanos >= 0) {
              ticket.endWait();
            }
            return !isWaiting();
          });
    }

    /** Lets the engine hold a pop without a wait briefly, for the next messages. */
    void allowHold() {
      ticket.allowHold();
    }

    /** Sends the answer into which the result was copied; if that fails, its messages go back. */
    public void send(byte[] body, int length) {
      if (ticket.result().join().sharedBytes() > 0) {
        ticket.copied();
      }
      exchange.send(body, length, share, this::abandon);
    }

    /** Auto-acknowledged messages can't be given back, so the client is sent what was taken. */
    @Override
    protected void onDisconnect() {
      if (autoAck) {
        counters.popsAbandoned.increment();
        ticket.endWait();
      } else {
        super.onDisconnect();
      }
    }

    @Override
    protected boolean isLeased(PopResult result) {
      return result.leaseId() != null;
    }

    @Override
    protected void onWaitOver() {
      maintenance.forget(endWait);
    }

    @Override
    protected void giveBack() {
      counters.popsAbandoned.increment();
      ticket.cancel();
      share.close();
    }
  }

  /** Stops the periodic check; the engine answers the parked pops when it closes. */
  @Override
  public void close() {
    deadlines.close();
  }
}
