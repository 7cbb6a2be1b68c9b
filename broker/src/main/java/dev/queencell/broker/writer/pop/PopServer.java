package dev.queencell.broker.writer.pop;

import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopResult.Claim;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Pressure;
import dev.queencell.broker.writer.delivery.Basket;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.push.Overload;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.EngineCounters;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueMinutes;
import java.util.ArrayList;

/**
 * Begins and ends each try to serve a pop. {@code PopMatch} or {@code DiscoveryPops} gets empty
 * {@link PopClaims} from {@code claims}, collects the cursors' offers in them, and calls {@code
 * serve}. That leases the offered messages and queues the response, or lets the pop wait on.
 */
public record PopServer(
    OpenCommit commit,
    ColdReader reader,
    Cursors cursors,
    ParkedPops parked,
    TenantShares responses, // The heap for responses, divided among tenants.
    QueueMinutes history, // Each queue's counts by minute, for charts.
    EngineCounters counters,
    Overload overload, // Throttles producers when pops fall behind.
    PopHooks hooks) { // Lets the package targets limit and follow the deliverer's pops.
  /** Begins a try. The caller has reserved the pop, so no other thread ends it. */
  PopClaims claims(PopCommand pop, long nanoTime) {
    var named = pop.request.lease().id();
    var leaseId = pop.request.autoAck() ? null : named == null ? commit.mintId() : named;
    int batchMax = hooks.batchMax(pop.request, pop.group);
    var pressure = responses.pressure(pop.tenant);
    int batch = pressure == Pressure.OVERDRAWN ? 1 : pop.request.batch().messages();
    long allowance = Math.min(PopClaims.RESPONSE_BYTES_MAX, responses.popAllowance(pop.tenant));
    var basket = new Basket(pop, leaseId, Math.min(batch, batchMax), allowance, commit, nanoTime);
    return new PopClaims(cursors, pop, basket, pressure);
  }

  /** Serves the pop with its offers. False when there are none, or the pop waits for its reads. */
  boolean serve(PopClaims claims) {
    var pop = claims.pop;
    if (!claims.finishCollecting(commit.nowMicros())) {
      if (!pop.unreserve()) {
        parked.leave(pop);
      } else if (claims.awaitsCapacity()) {
        parked.waitForCapacity(pop);
      } else if (pop.reads.haveEnded()) {
        // The reads have brought nothing to deliver, so the pop waits like any other.
        pop.reads.end(reader);
      }
      return false;
    }
    parked.leave(pop);
    var taken = new ArrayList<Claim>(claims.basket.offers.size());
    for (var offer : claims.basket.offers) {
      taken.add(take(claims, offer));
    }
    int chosenWidth = claims.isShadow() ? 0 : claims.width;
    var result =
        new PopResult(claims.basket.leaseId, taken, pop.policy, chosenWidth, claims.basket.bytes());
    if (result.sharedBytes() > 0) {
      var share = responses.open(pop.tenant);
      share.resize(result.sharedBytes());
      pop.share = share;
    }
    pop.serve(result, claims.basket.messages());
    if (claims.width > 0) {
      (claims.isShadow() ? counters.autopilotShadow : counters.autopilotOn).chose(claims.width);
    }
    counters.popMessages.add(claims.basket.messages());
    commit.respondWhenDurable(pop);
    return true;
  }

  private Claim take(PopClaims claims, Basket.Offer offer) {
    var cursor = offer.cursor();
    int count = offer.count();
    if (!cursor.fetched().isEmpty()) {
      reader.freeFetched(cursor);
    }
    cursor.group.rotation.endTurn(cursor);
    var runs = offer.take();
    for (int i = 0; i < runs.size(); i++) {
      if (runs.get(i).deliveries() > 1) {
        counters.redeliveries.add(runs.get(i).count());
      }
    }
    var head = runs.getFirst();
    long delay = Visibility.delayMicros(cursor.options());
    long due = Visibility.dueMicros(head.createdAtMicros(), head.frames(), head.skip(), delay);
    long lagMicros = commit.nowMicros() - due;
    history.popped(cursor.partition.queue, count, lagMicros);
    cursor.group.served(lagMicros);
    overload.taken(cursor.group, count, claims.basket.isFull(), lagMicros, claims.basket.nanoTime);
    GroupPops.of(cursor.group).polls.served(claims.basket.nanoTime);
    hooks.served(claims.pop.request, cursor.group);
    return Basket.claimOf(cursor, runs);
  }
}
