package dev.queencell.broker.api.message;

import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.HttpCounters;
import dev.queencell.broker.api.http.LongPoll;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopTicket;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.platform.Waits;
import java.util.concurrent.TimeUnit;

/**
 * Runs pops (receive requests) on the queue engine as long polls, for the broker's own API and for
 * SQS. A pop ends when messages arrive, its deadline passes, an operator pauses pops, or its client
 * disconnects.
 *
 * <p>The engine normally enforces the timeout. While it can't, such as during a reload of its
 * state, a background thread ends overdue pops at its next periodic check. Thread-safe.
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

  /**
   * A pop in progress. Releases its leased messages if the client disconnects or the response can't
   * be written.
   */
  public final class Pop extends LongPoll<PopResult> {
    private final BrokerExchange exchange;
    private final PopTicket ticket;
    private final boolean autoAck;

    /** As {@link PopTicket#endWait}. */
    final Runnable endWait;

    /** The response's heap, from the engine's result until the client has read it. */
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
     * Runs on the engine's thread, which releases its own share right afterwards. The response may
     * have resized this share by then, so a result without a share leaves it unchanged.
     */
    private void takeOverShare(PopResult result) {
      if (result.sharedBytes() > 0) {
        share.resize(result.sharedBytes());
      }
    }

    /** Ends the wait at the deadline, and again at each check: a commit may be in doubt later. */
    public void endWaitAfter(long deadlineMs) {
      if (ticket.result().isDone()) {
        return;
      }
      long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(deadlineMs);
      deadlines.add(nanoTime -> {
        if (isWaiting() && nanoTime - deadlineNanos >= 0) {
          ticket.endWait();
        }
        return !isWaiting();
      });
    }

    /** Lets the engine briefly hold a pop without {@code wait}, for the next messages. */
    void allowHold() {
      ticket.allowHold();
    }

    /** Sends the serialised result; if the write fails, the messages are released. */
    public void send(byte[] body, int length) {
      if (ticket.result().join().sharedBytes() > 0) {
        ticket.copied();
      }
      exchange.send(body, length, share, this::abandon);
    }

    /** Auto-acknowledged messages can't be released, so they are still sent to the client. */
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

  /** Stops the periodic check; the engine ends the parked pops when it closes. */
  @Override
  public void close() {
    deadlines.close();
  }
}
