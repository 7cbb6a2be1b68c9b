package dev.queencell.broker;

import dev.queencell.broker.api.http.BodyBudget;
import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.engine.TenantTotals;
import dev.queencell.broker.engine.TermBudgets;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.process.BudgetUse;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Registers the metrics of the resources that tenants share in the broker (memory budgets, permits,
 * throttles), and of what tenants store besides messages.
 */
record ShareMeters(Meters meters, WriterCalls calls) {
  void register(BodyBudget bodies, HttpServer server) {
    var shares = calls.shares();
    budgets(bodies, server);
    meters.gauge(
        "queencell.answer.budget.free.bytes",
        "Free memory budget for responses",
        shares.responses::freeBytes);
    meters.gauge(
        "queencell.heavy.tenants",
        "Tenants whose expensive requests are throttled",
        shares.pace::heavyTenants);
    meters.gauge(
        "queencell.open.messages",
        "Messages of shared and ordered queues that are tracked individually",
        ofTerm(term -> term.budgets().openMessages().used()));
    meters.gauge(
        "queencell.ledger.reserved.bytes",
        "Memory reserved for cursors that don't exist yet",
        ofTerm(term -> term.budgets().prepaidBytes()));
    meters.gauge(
        "queencell.slowed.queues",
        "Queues whose producers are throttled because the cell is full",
        shares.pushHolds::slowedQueues);
    meters.counter(
        "queencell.held.pushes", "Pushes whose response was delayed", shares.pushHolds::heldEver);
    waiting("pushes", () -> shares.pushHolds.heldNow() + shares.pushHolds.unread.waiting());
    waiting("bodies", bodies.shares::waiting);
    waiting(
        "answers",
        () ->
            shares.responses.waiting()
                + ofTerm(term -> term.budgets().popsWithoutCapacity()).getAsDouble());
    waiting("sessions", shares.sessions::waiting);
    waiting("listings", shares.listings::waiting);
    waiting("cold_reads", ofTerm(term -> term.budgets().coldReadsWaiting()));
    refusals("answers", shares.responses::refusals);
    refusals("sessions", shares.sessions::refusals);
    refusals("listings", shares.listings::refusals);
    refusals("ledger", calls::memoryRefusals);
    refusals("loads", calls::loadRefusals);
    meters.gauge(
        "queencell.absent.tenants",
        "Tenants whose queues are not in memory",
        ofTerm(Term::unloadedTenants));
    meters.gauge(
        "queencell.unloadable.tenants",
        "Tenants whose last load has failed",
        ofTerm(Term::unloadableTenants));
    sum("queencell.named.groups", "Named consumer groups, counted per queue", TenantTotals::groups);
    sum(
        "queencell.dead.letter.bytes",
        "Stored bytes of dead letters",
        TenantTotals::deadLetterBytes);
    sum("queencell.trace.bytes", "Stored bytes of traces", TenantTotals::traceBytes);
  }

  private void budgets(BodyBudget bodies, HttpServer server) {
    var shares = calls.shares();
    meters.budget("heap_bytes", BudgetUse::ofHeap);
    meters.budget("connections", server::connections);
    meters.budget("requests", server::requests);
    meters.budget("body_bytes", bodies.shares::use);
    meters.budget("answer_bytes", shares.responses::use);
    meters.budget("held_push_bytes", shares.pushHolds::use);
    meters.budget("read_sessions", shares.sessions::use);
    meters.budget("listings", shares.listings::use);

    meters.budget("parked_pops", calls::parkedPops);
    meters.budget("load_waits", calls::waitingRequests);
    budgetOfTerm("ledger_bytes", TermBudgets::accounting);
    budgetOfTerm("open_messages", TermBudgets::openMessages);
    budgetOfTerm("ended_lease_bytes", TermBudgets::endedLeases);
    budgetOfTerm("cursor_log", TermBudgets::cursorLog);
    nameCache("timers", shares.timerNameBytes::get);
    nameCache("spool", shares.spooledNameBytes::get);
  }

  /** Between terms such a budget has no capacity. */
  private void budgetOfTerm(String name, Function<TermBudgets, BudgetUse> use) {
    meters.budget(
        name,
        () ->
            Optional.ofNullable(calls.termNow())
                .map(Term::budgets)
                .map(use)
                .orElse(new BudgetUse(0, 0)));
  }

  private void nameCache(String cache, DoubleSupplier bytes) {
    meters.gauge(
        "queencell.name.cache.bytes",
        "Memory for the queue and partition names of timers and spooled pushes",
        bytes,
        "cache",
        cache);
  }

  private void waiting(String resource, DoubleSupplier value) {
    meters.gauge(
        "queencell.share.waiting",
        "Requests waiting for free capacity or a permit",
        value,
        "resource",
        resource);
  }

  private void refusals(String resource, DoubleSupplier value) {
    meters.counter(
        "queencell.share.refusals",
        "Requests refused for lack of capacity or a permit",
        value,
        "resource",
        resource);
  }

  private void sum(String name, String text, ToDoubleFunction<TenantTotals> part) {
    meters.gauge(name, text, ofTerm(term -> part.applyAsDouble(term.totals(null))));
  }

  /** A value of the current term; 0 between terms. */
  private DoubleSupplier ofTerm(ToDoubleFunction<Term> value) {
    return () -> {
      var term = calls.termNow();
      return term == null ? 0 : value.applyAsDouble(term);
    };
  }
}
