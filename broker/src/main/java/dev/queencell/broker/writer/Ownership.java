package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.KnownQueues;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.share.HeapPlan;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.clock.BrokerTime;
import dev.queencell.broker.writer.queue.EngineCounters;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks this broker's role and its current {@link Term}. As the <em>owner</em> of the database it
 * serves a term. As a <em>standby</em> it refuses requests, and names the owner. While it is
 * <em>loading</em>, or its database is down, requests wait here, as do those whose term ended
 * before they had any effect. They enter the next term oldest first. Tenants share the places for
 * waiting as a {@link Budget}, so that none takes all. Thread-safe.
 */
public final class Ownership {
  private static final String LOADING = "the broker is loading";

  /** Consumers of the published client libraries go on only after a refusal that says timeout. */
  private static final String WAITED = "timeout: " + LOADING;

  private static final String STOPPING = "the broker is stopping";
  private static final String FULL = "too many requests are waiting for the broker";

  final Clock clock;
  public final EngineCounters counters = new EngineCounters();
  public final RepeatedPushes repeatedPushes = new RepeatedPushes();

  /** Guarded by this; oldest first. */
  private final Set<Request> waiting = new LinkedHashSet<>();

  /** Guarded by this: one place for each waiting request that is not a parked pop. */
  private final Budget<UUID> places = new Budget<>(HeapPlan.ofThisProcess().waitingRequestsMax());

  /** Written under this. */
  private volatile boolean closed;

  private volatile State state = new State(Role.LOADING, null, null);

  /**
   * The current or last term's tenants. Between terms they tell whose pushes must not be spooled,
   * because the tenant moves, and keep the plan limits that requests name. Written under this.
   */
  private volatile Tenants tenants = new Tenants();

  /** The last term's time, for late responses; null on a standby and before the first term. */
  private volatile BrokerTime time;

  /** By tenant and queue, the last term's numbers of partitions, while loading. Guarded by this. */
  private Map<UUID, Map<String, Integer>> lastPartitionCounts = Map.of();

  private record State(Role role, Term term, String ownerUrl) {}

  /** A request that waits for the next term. A parked pop has its own timeout and bound. */
  private record Request(UUID tenant, boolean parked, CompletableFuture<Term> next) {}

  public Ownership(Clock clock) {
    this.clock = clock;
  }

  private static EngineUnavailableException refusal(String why) {
    return new EngineUnavailableException(why, null);
  }

  /** Changes the role; only an owner has a term. An owner or standby settles waiting requests. */
  public void become(Role role, Term term, String ownerUrl) {
    var now = new State(role, term, ownerUrl);
    List<Request> leaving;
    synchronized (this) {
      if (role != Role.LOADING) {
        var next = term == null ? new Tenants() : term.tenants;
        if (term == null) {
          next.rememberLimits(tenants); // as a fallback only: the owner may store newer ones
        } else {
          next.inheritLimits(tenants); // including those named while the term was loading
        }
        tenants = next;
        time = term == null ? null : term.parts.clock.time;
        lastPartitionCounts = Map.of();
      } else if (state.term != null) {
        lastPartitionCounts = partitionCounts(state.term.queues.all().stream());
      }
      state = now;
      leaving = role == Role.LOADING ? List.of() : List.copyOf(waiting);
    }
    leaving.forEach(request -> settle(request.next, now));
  }

  /** A tenant's queues as memory knows them, also between terms. In a term it scans all queues. */
  public synchronized KnownQueues knownQueues(UUID tenant) {
    var counts =
        state.term == null
            ? lastPartitionCounts
            : partitionCounts(
                state.term.queues.all().stream().filter(queue -> queue.tenant().equals(tenant)));
    var unloaded = Objects.requireNonNullElse(tenants.summary(tenant), TenantSummary.UNKNOWN);
    return new KnownQueues(
        counts.getOrDefault(tenant, Map.of()), unloaded.queues(), unloaded.partitions());
  }

  /** Reads counters outside the writer's thread, so a count may be slightly out of date. */
  private static Map<UUID, Map<String, Integer>> partitionCounts(Stream<Queue> queues) {
    return queues.collect(
        Collectors.groupingBy(
            queue -> queue.tenant(),
            Collectors.toMap(queue -> queue.key.name(), Queue::partitionCount, Math::max)));
  }

  Timeline timeline() {
    var last = time;
    return last == null ? Timeline.STEADY : last.timeline();
  }

  public Role role() {
    return state.role();
  }

  public Tenants tenants() {
    return tenants;
  }

  /** Applies the plan limits that the proxy sent with a request, in this term and the next. */
  void nameLimits(UUID tenant, TenantLimits limits) {
    if (!limits.equals(tenants.limits(tenant))) {
      synchronized (this) { // so that they are not lost while become() replaces the tenants
        tenants.nameLimits(tenant, limits);
      }
    }
  }

  public String ownerUrl() {
    return state.ownerUrl();
  }

  /** The term that serves now; null between terms. */
  public Term termNow() {
    return state.term();
  }

  /** The term that serves now; throws the refusal between terms. */
  public Term requiredTerm() {
    var now = state;
    if (now.term() == null) {
      throw refusal(now);
    }
    return now.term();
  }

  /** The term that serves now, or the next one; fails if none has begun by the deadline. */
  public CompletableFuture<Term> servingTerm(UUID tenant, long deadlineNanos) {
    var next = enter(new Request(tenant, /* parked= */ false, new CompletableFuture<>()));
    WriterCalls.whenLate(
        clock, next, deadlineNanos, () -> next.completeExceptionally(refusal(WAITED)));
    return next;
  }

  /** The same for a parked pop, which ends its wait itself by completing the result. */
  public CompletableFuture<Term> servingTermForParked(UUID tenant) {
    return enter(new Request(tenant, /* parked= */ true, new CompletableFuture<>()));
  }

  private CompletableFuture<Term> enter(Request request) {
    State now;
    synchronized (this) {
      now = state;
      if (now.role() == Role.LOADING && !closed) {
        boolean hasPlace =
            request.parked
                ? waiting.size() < Limits.PARKED_CONSUMERS_MAX
                : places.tryTake(request.tenant, 1);
        if (!hasPlace) {
          return CompletableFuture.failedFuture(refusal(FULL));
        }
        waiting.add(request);
        var _ = request.next.whenComplete((_, _) -> leave(request));
        return request.next;
      }
    }
    settle(request.next, now);
    return request.next;
  }

  BudgetUse waitingRequests() {
    return places.use();
  }

  private synchronized void leave(Request request) {
    if (waiting.remove(request) && !request.parked) {
      places.giveBack(request.tenant, 1);
    }
  }

  private void settle(CompletableFuture<Term> next, State now) {
    if (now.term() == null) {
      next.completeExceptionally(refusal(now));
    } else {
      next.complete(now.term());
    }
  }

  public EngineUnavailableException refusal() {
    return refusal(state);
  }

  private EngineUnavailableException refusal(State now) {
    if (closed) {
      return refusal(STOPPING);
    }
    return now.role() == Role.STANDBY
        ? new EngineUnavailableException("this broker is a standby", now.ownerUrl())
        : refusal(LOADING);
  }

  /** Refuses all waiting and later requests: the broker is stopping. */
  public void close() {
    List<Request> left;
    synchronized (this) {
      closed = true;
      left = List.copyOf(waiting);
    }
    left.forEach(request -> request.next.completeExceptionally(refusal(STOPPING)));
  }
}
