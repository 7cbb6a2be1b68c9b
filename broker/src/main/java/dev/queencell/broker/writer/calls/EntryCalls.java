package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.EntrySum;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.Term;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Lets other threads read the totals of the stored entries, and tells the {@code DueEntries}
 * threads when to fire timers and delete expired keys. For that, memory has a <em>schedule</em> of
 * tenants, each with the time of its first due entry. Thread-safe; only {@link #stillUnloaded}
 * waits for the writer.
 */
public record EntryCalls(Term term) {

  /** The entries of one tenant and kind; of all tenants for null. */
  public EntrySum sum(UUID tenant, EntryKey.Kind kind) {
    return term.parts.entries.sum(tenant, kind);
  }

  /** The heap of the entries in the writer's cache, as of the last commit. */
  public long cacheBytes() {
    return term.parts.entries.cacheBytes();
  }

  /**
   * Takes some tenants with due entries off the schedule; the caller handles those, and must put
   * the tenants back. First waits, at most {@code waitMicrosMax}, until an entry has been due for
   * {@code lateMicros}, so that several share a commit.
   */
  public List<UUID> awaitDue(
      EntryKey.Kind kind, int tenantsMax, long lateMicros, long waitMicrosMax)
      throws InterruptedException {
    return term.parts.entries.schedule(kind).take(tenantsMax, lateMicros, waitMicrosMax);
  }

  /** Loads tenants, so that their entries can change; returns those not loaded within the wait. */
  public Set<UUID> stillUnloaded(List<UUID> tenants, long waitMs) {
    var loads =
        tenants.stream()
            .filter(term.tenants::isUnloaded)
            .map(tenant -> term.takeEmptyTurn(tenant).exceptionally(_ -> null))
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(loads).completeOnTimeout(null, waitMs, TimeUnit.MILLISECONDS).join();
    return tenants.stream().filter(term.tenants::isUnloaded).collect(Collectors.toSet());
  }

  /** Puts a tenant from {@code awaitDue} back on the schedule, for its next due entry. */
  public void schedule(EntryKey.Kind kind, UUID tenant, long atMicros) {
    term.parts.entries.schedule(kind).again(tenant, atMicros);
  }

  /**
   * Makes all tenants with timers due, and returns them, so that cron times are recomputed after a
   * jump of the wall clock. The empty turn waits until the open commit's timers are stored.
   */
  public CompletableFuture<List<UUID>> wakeTimers() {
    return term.takeEmptyTurn(null).thenApplyAsync(_ -> term.parts.entries.wakeTimers());
  }

  /** The earliest instant on the schedule; {@link Entry#NEVER} without one. */
  public long firstDueMicros(EntryKey.Kind kind) {
    return term.parts.entries.schedule(kind).firstMicros();
  }
}
