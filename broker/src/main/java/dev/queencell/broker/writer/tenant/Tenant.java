package dev.queencell.broker.writer.tenant;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.engine.TenantTotals;
import dev.queencell.broker.storage.TenantSummary;
import java.util.UUID;

/**
 * The writer's record of one tenant: whether its queues are loaded, its plan's limits, and its
 * usage totals. The object stays in memory while the queues are unloaded, so it must stay small.
 * {@link Tenants} creates it and sets its state. By its times, which are the broker's monotonic
 * time, {@code Eviction} chooses whom to unload when memory fills up. Any thread may read its
 * state, summary, limits and refusal; all else is for the writer's thread.
 */
public final class Tenant {
  /**
   * Where a tenant's queues are. They go from UNLOADED through LOADING to LOADED, and back at once
   * or through UNLOADING. A busy tenant is DRAINING first, and LOADED again if it stays busy.
   */
  public enum State {
    /** The tenant has no queues. */
    EMPTY,
    /** The queues are in PostgreSQL only, and memory has their summary. */
    UNLOADED,
    /** The queues are being read or built. */
    LOADING,
    LOADED,
    /** Others need its memory though it is busy: new requests wait, while those under way end. */
    DRAINING,
    /** Some queues have left memory, and the summary is of those. */
    UNLOADING;

    private boolean hasSummary() {
      return this == UNLOADED || this == LOADING || this == UNLOADING;
    }

    private boolean leadsTo(State next) {
      return switch (next) {
        case EMPTY, UNLOADED -> true; // A deletion, a move or a failed load may come at any time.
        case LOADING -> this == UNLOADED || this == LOADING; // again with a new summary
        case LOADED -> this == EMPTY || this == LOADING || this == DRAINING;
        case DRAINING -> this == LOADED;
        case UNLOADING -> this == LOADED || this == UNLOADING || this == DRAINING;
      };
    }
  }

  /** How far the transfer of a tenant's rows to or from another cell has come. */
  public enum Move {
    NONE,
    UNDER_WAY,
    GONE // It has left for good.
  }

  /** Why an unloaded tenant's requests are refused, and when the next load may be tried. */
  public record Refusal(EngineUnavailableException why, long untilMicros) {}

  public final UUID id;

  long usedMicros; // When the loaded tenant last had a request.

  /** It was loaded in the background, and no request has come since, so it may leave sooner. */
  boolean isUnasked;

  /** Keeps an idle tenant loaded, as while metrics show its backlog, unless memory is short. */
  long staysUntilMicros;

  /** Work due soon would reload it, so until then it leaves only if others wait for its memory. */
  private long dueUntilMicros;

  /** The first per-minute sample of {@code BacklogSamples} that it has missed while unloaded. */
  private int firstMissedSample;

  /** Charts hide the tenant's samples with lower numbers, which may lack its queues. */
  private int firstShownSample;

  /** When its turn in memory began: at the end of its load, or of a drain that was given up. */
  private long loadedMicros;

  /** Null unless the last load has failed or lacked memory. */
  private volatile Refusal refusal;

  volatile Move move = Move.NONE;
  volatile TenantTotals sums = TenantTotals.NONE; // groups, and bytes of dead letters and traces

  volatile boolean wasFull; // Its storage quota was used up at the last check.

  /** The plan's limits as the proxy last sent them, which override the stored ones; or null. */
  volatile TenantLimits namedLimits;

  volatile TenantLimits storedLimits = TenantLimits.UNKNOWN; // those in the database
  private volatile State state = State.EMPTY;
  private volatile TenantSummary summary;

  Tenant(UUID id) {
    this.id = id;
  }

  public State state() {
    return state;
  }

  /** The figures of the queues that are not in memory; null while there are none. */
  public TenantSummary summary() {
    return summary;
  }

  public TenantLimits limits() {
    var named = namedLimits;
    return named == null ? storedLimits : named;
  }

  public boolean hasFailedToLoad() {
    var last = refusal;
    return last != null && last.why.isForFailedLoad();
  }

  /**
   * Changes the state; an illegal transition throws, which ends the term. The summary counts in the
   * sums in place of the queues that it describes.
   */
  void become(State next, TenantSummary nextSummary) {
    if (!state.leadsTo(next) || next.hasSummary() != (nextSummary != null)) {
      throw new IllegalStateException(
          "tenant %s can't go from %s to %s with the summary %s"
              .formatted(id, state, next, nextSummary));
    }
    sums = sums.plus(sumsOf(nextSummary, 1)).plus(sumsOf(summary, -1));
    summary = nextSummary;
    state = next;
  }

  private static TenantTotals sumsOf(TenantSummary summary, int sign) {
    return summary == null
        ? TenantTotals.NONE
        : new TenantTotals(sign * summary.groups(), sign * summary.deadLetters().bytes(), 0);
  }

  public void refuse(EngineUnavailableException why, long untilMicros) {
    refusal = new Refusal(why, untilMicros);
  }

  public void forgetRefusal() {
    refusal = null;
  }

  /** Notes the end of a load; {@code isAsked} if a request has waited for it. */
  public void loaded(long nowMicros, boolean isAsked) {
    isUnasked = !isAsked;
    beginTurn(nowMicros);
  }

  /** Begins a short turn in which it is not drained, so that busy tenants all make progress. */
  public void beginTurn(long nowMicros) {
    loadedMicros = nowMicros;
  }

  public void stayUntil(long micros) {
    staysUntilMicros = micros;
  }

  public void expectWorkUntil(long micros) {
    dueUntilMicros = micros;
  }

  public void missSamplesFrom(int number) {
    firstMissedSample = number;
  }

  public void hideSamplesBefore(int number) {
    firstShownSample = number;
  }

  /** Whether the object has only default values, and can be dropped. */
  boolean isBlank() {
    return state == State.EMPTY
        && move == Move.NONE
        && sums.equals(TenantTotals.NONE)
        && !wasFull
        && namedLimits == null
        && storedLimits.equals(TenantLimits.UNKNOWN);
  }

  public long usedMicros() {
    return usedMicros;
  }

  public boolean isUnasked() {
    return isUnasked;
  }

  public long staysUntilMicros() {
    return staysUntilMicros;
  }

  public long dueUntilMicros() {
    return dueUntilMicros;
  }

  public int firstMissedSample() {
    return firstMissedSample;
  }

  public int firstShownSample() {
    return firstShownSample;
  }

  public long loadedMicros() {
    return loadedMicros;
  }

  public Refusal refusal() {
    return refusal;
  }
}
