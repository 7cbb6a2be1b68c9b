package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.EntrySum;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.writer.Term;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Lets other threads read the totals of the stored entries (key-value pairs, timers, stream
 * processors' state), and use the schedule by which timers fire and keys expire. Changes no entry.
 * Thread-safe; only {@link #stillUnloaded} waits for the writer.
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
   * Waits at most {@code waitMicrosMax} until an entry of a kind has been due for {@code
   * lateMicros}, so that more gather, and takes some tenants with due entries off the schedule. The
   * caller reads their rows, and calls {@link #schedule} for each.
   */
  public List<UUID> awaitDue(
      EntryKey.Kind kind, int tenantsMax, long lateMicros, long waitMicrosMax)
      throws InterruptedException {
    return term.parts.entries.schedule(kind).take(tenantsMax, lateMicros, waitMicrosMax);
  }

  /** Starts to load tenants, and returns those that are still unloaded after a wait. */
  public Set<UUID> stillUnloaded(List<UUID> tenants, long waitMs) {
    var loads =
        tenants.stream()
            .filter(term.tenants::isUnloaded)
            .map(tenant -> term.tell(tenant, _ -> {}).exceptionally(_ -> null)) // Loads it.
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(loads).completeOnTimeout(null, waitMs, TimeUnit.MILLISECONDS).join();
    return tenants.stream().filter(term.tenants::isUnloaded).collect(Collectors.toSet());
  }

  /** Puts a tenant from {@code awaitDue} back on the schedule, for its next due entry. */
  public void schedule(EntryKey.Kind kind, UUID tenant, long atMicros) {
    term.parts.entries.schedule(kind).again(tenant, atMicros);
  }

  /** Makes all tenants with timers due, and gives them. The empty task awaits the open commit. */
  public CompletableFuture<List<UUID>> wakeTimers() {
    return term.tell(null, _ -> {}).thenApplyAsync(_ -> term.parts.entries.wakeTimers());
  }

  /** The earliest instant on the schedule; {@link Entry#NEVER} without one. */
  public long firstDueMicros(EntryKey.Kind kind) {
    return term.parts.entries.schedule(kind).firstMicros();
  }
}
