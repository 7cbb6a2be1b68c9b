package dev.queencell.broker.writer.targets;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.TargetCommands.Due;
import dev.queencell.broker.engine.rule.TargetRules;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.pop.PopHooks;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.TenantHooks;
import dev.queencell.broker.writer.tenant.Tenants;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Tells the proxies' long polls which targets have a message to get, so that no pop has to wait on
 * each target and keep its tenant in memory. An idle target has no state here.
 *
 * <p>Whatever may make a message ready or free a slot <em>marks</em> the target. {@link #listDue}
 * then <em>reviews</em> it: it is forgotten, gets a wakeup, or is <em>due</em>, and the next poll
 * gets it in a listing. A listing is only a hint. It is repeated with backoff until the deliverer
 * pops, so a lost response heals, and a tenant whose pops are refused can be unloaded.
 *
 * <p>An unloaded tenant's summary says when one of its targets is next due. From then on the tenant
 * is loaded as for a request, but only while a poll waits: without a deliverer, nobody is loaded.
 */
public final class DueTargets implements PopHooks, TenantHooks {
  private static final int LISTED_MAX = 256;

  private static final long REPEAT_MICROS_MIN = TimeUnit.SECONDS.toMicros(1);
  private static final long REPEAT_MICROS_MAX = TimeUnit.MINUTES.toMicros(5);

  /** The longest pause after a pop has found nothing, while the group's rotation may find more. */
  private static final long SEARCH_MICROS_MAX = TimeUnit.SECONDS.toMicros(10);

  /** The pause between a listing whose pop has found nothing, and that of a new message. */
  private static final long EMPTY_POP_MICROS = 50_000;

  /** A tenant whose load is refused is asked for again after this time. */
  private static final long LOAD_AGAIN_MICROS = TimeUnit.SECONDS.toMicros(30);

  private final WriterClock clock;
  private final Tenants tenants;
  private final QueueDirectory directory;

  private final Consumer<UUID> load;

  private final ArrayDeque<CompletableFuture<List<Due>>> polls = new ArrayDeque<>();
  private final SequencedSet<Queue.Key> marked = new LinkedHashSet<>();

  /** The targets that wait for a poll, longest first. */
  private final SequencedSet<Queue.Key> due = new LinkedHashSet<>();

  private final Map<Queue.Key, Watch> watches = new HashMap<>();

  /** For each unloaded tenant, the wakeup that adds it to {@link #dueTenants}. */
  private final Map<UUID, Wakeups.Wakeup<Runnable>> tenantWakeups = new HashMap<>();

  private final SequencedSet<UUID> dueTenants = new LinkedHashSet<>(); // To be loaded for a poll.

  /** A target that waits for a time, or for the pop that follows its listing. */
  private static final class Watch {
    Wakeups.Wakeup<Runnable> wakeup;
    long wakeupMicros;

    /** The listings that no delivery has followed, and when the last one was. */
    int listings;

    long listedMicros;

    /** A pop has followed the last listing, and has got nothing so far. */
    boolean isPopped;

    /** The earliest time of the next listing; {@code hasReady} if a partition waits for a pop. */
    long repeatMicros(boolean hasReady) {
      if (listings == 0) {
        return 0;
      }
      if (isPopped && hasReady) {
        return listedMicros + EMPTY_POP_MICROS;
      }
      long backoff = REPEAT_MICROS_MIN << Math.min(listings - 1, Short.SIZE); // No overflow.
      return listedMicros + Math.min(backoff, isPopped ? SEARCH_MICROS_MAX : REPEAT_MICROS_MAX);
    }
  }

  public DueTargets(
      WriterClock clock, Tenants tenants, QueueDirectory directory, Consumer<UUID> load) {
    this.clock = clock;
    this.tenants = tenants;
    this.directory = directory;
    this.load = load;
  }

  /** Adds a long poll. Its caller withdraws it by completing it. */
  public void await(CompletableFuture<List<Due>> poll) {
    polls.removeIf(CompletableFuture::isDone);
    polls.add(poll);
  }

  /**
   * Ends the backoff of the listings of loaded tenants, because a proxy has started: the proxy that
   * left them unanswered may be gone. A failing target's own backoff is not kept here, and holds.
   */
  public void relist() {
    watches.forEach((key, watch) -> {
      if (watch.listings > 0 && !tenants.isUnloaded(key.tenant())) {
        watch.listings = 0;
        marked.add(key);
      }
    });
  }

  /** Has a group reviewed in this pass, if a target reads as it. */
  @Override
  public void changed(Group group) {
    if (TargetGroup.is(group)) {
      marked.add(group.queue.key);
    }
  }

  /** Refuses a deliverer's pop for a target that has been changed or removed since its listing. */
  @Override
  public boolean admits(PopRequest request) {
    return !request.limits().isForTarget()
        || TargetGroup.isCurrent(
            directory.find(request.tenant(), request.queue()), request.limits().targetRevision());
  }

  @Override
  public int batchMax(PopRequest request, Group group) {
    return request.limits().isForTarget()
        ? TargetGroup.slots(group.queue, group.nowMicros())
        : Integer.MAX_VALUE;
  }

  @Override
  public boolean hasDeliverer(Group group) {
    return group.isQueueMode()
        && TargetRules.restUntilMicros(group.queue.options()) != Long.MAX_VALUE;
  }

  @Override
  public void served(PopRequest request, Group group) {
    if (request.limits().isForTarget()) {
      reviewWithoutBackoff(group.queue);
    }
  }

  @Override
  public void parked(PopRequest request, Group group) {
    var watch = request.limits().isForTarget() ? watches.get(group.queue.key) : null;
    if (watch != null) {
      watch.isPopped = true;
    }
  }

  /** Resets the listings' backoff of a target that has got a message, ended a call or changed. */
  public void reviewWithoutBackoff(Queue queue) {
    forget(queue.key);
    marked.add(queue.key);
  }

  public boolean hasNews() {
    return !marked.isEmpty();
  }

  /** Reviews the marked targets, and serves the polls; after the parked pops have been served. */
  public void listDue(long nowMicros) {
    while (!marked.isEmpty()) {
      review(marked.removeFirst(), nowMicros);
    }
    if (due.isEmpty() && dueTenants.isEmpty()) {
      return;
    }
    polls.removeIf(CompletableFuture::isDone);
    while (!polls.isEmpty() && !dueTenants.isEmpty()) {
      var tenant = dueTenants.removeFirst();
      loadAt(tenant, nowMicros + LOAD_AGAIN_MICROS); // loaded() cancels this retry.
      load.accept(tenant);
    }
    while (!polls.isEmpty() && !due.isEmpty()) {
      list(nowMicros);
    }
  }

  /** Decides whether a target is due now, gets a wakeup, or is forgotten. */
  private void review(Queue.Key key, long now) {
    due.remove(key);
    if (tenants.isUnloaded(key.tenant())) {
      // The backoff outlasts the unloading, unless the tenant does not return.
      if (watches.containsKey(key)) {
        setWakeup(key, now + 2 * REPEAT_MICROS_MAX, () -> forget(key));
      }
      return;
    }
    var queue = directory.find(key.tenant(), key.name());
    long at = queue == null ? Long.MAX_VALUE : dueMicros(queue);
    if (at == Long.MAX_VALUE) {
      forget(key);
    } else if (at > now) {
      setWakeup(key, at, () -> onWakeup(key));
    } else if (!hasParkedPop(queue)) {
      due.add(key);
    }
  }

  /** A parked pop will take the messages, and its group is marked when it leaves. */
  private static boolean hasParkedPop(Queue queue) {
    var group = TargetGroup.of(queue);
    return group != null && group.consumers.hasQueueWidePop();
  }

  /** Marks a target, and wakes a queue-wide pop that has waited for the end of its rest. */
  private void onWakeup(Queue.Key key) {
    marked.add(key);
    var queue = directory.find(key.tenant(), key.name());
    if (queue != null && hasParkedPop(queue)) {
      TargetGroup.of(queue).consumers.wakeQueueWidePops();
    }
  }

  private long dueMicros(Queue queue) {
    var watch = watches.get(queue.key);
    long repeat = watch == null ? 0 : watch.repeatMicros(TargetGroup.hasReady(queue));
    return Math.max(repeat, TargetGroup.dueMicros(queue));
  }

  /** Gives the first poll the targets that have waited longest, if they are still due. */
  private void list(long now) {
    var listed = new ArrayList<Due>();
    while (!due.isEmpty() && listed.size() < LISTED_MAX) {
      var key = due.getFirst();
      review(key, now);
      if (due.remove(key)) {
        var queue = directory.find(key.tenant(), key.name());
        var watch = watches.computeIfAbsent(key, _ -> new Watch());
        watch.listings++;
        watch.listedMicros = now;
        watch.isPopped = false;
        setWakeup(key, dueMicros(queue), () -> onWakeup(key));
        int slots = TargetGroup.slots(queue, now);
        listed.add(new Due(key.tenant(), key.name(), queue.options().target(), slots));
      }
    }
    // A poll that has just ended loses its listing, as a broken connection does.
    if (!listed.isEmpty()) {
      polls.remove().complete(listed);
    }
  }

  private void setWakeup(Queue.Key key, long micros, Runnable task) {
    var watch = watches.computeIfAbsent(key, _ -> new Watch());
    if (watch.wakeup != null && watch.wakeupMicros == micros) {
      return;
    }
    Wakeups.cancel(watch.wakeup);
    watch.wakeupMicros = micros;
    watch.wakeup =
        clock.atMicros(
            micros,
            () -> {
              watch.wakeup = null;
              task.run();
            });
  }

  private void forget(Queue.Key key) {
    var watch = watches.remove(key);
    if (watch != null && watch.wakeup != null) {
      watch.wakeup.cancel();
    }
  }

  @Override
  public long wakeMicros(Collection<Queue> leaving) {
    long micros = Long.MAX_VALUE;
    for (var queue : leaving) {
      if (queue.options().target() != null) {
        long at = dueMicros(queue);
        // While a listing is unanswered, the messages that fall due meanwhile wait with it.
        boolean isListed = at != Long.MAX_VALUE && TargetGroup.hasReady(queue);
        micros =
            Math.min(micros, isListed ? at : Math.min(at, TargetGroup.nextWakeupMicros(queue)));
      }
    }
    return micros;
  }

  @Override
  public void unloaded(UUID tenant, TenantSummary summary) {
    loadAt(tenant, summary == null ? Long.MAX_VALUE : summary.targetDueMicros());
  }

  /** Sets when an unloaded tenant has a due target; {@code Long.MAX_VALUE} for never. */
  private void loadAt(UUID tenant, long dueMicros) {
    dueTenants.remove(tenant);
    Wakeups.cancel(tenantWakeups.remove(tenant));
    if (dueMicros != Long.MAX_VALUE) {
      tenantWakeups.put(tenant, clock.atMicros(dueMicros, () -> dueTenants.add(tenant)));
    }
  }

  @Override
  public void loaded(UUID tenant) {
    loadAt(tenant, Long.MAX_VALUE);
    for (var queue : directory.queuesOf(tenant)) {
      if (queue.options().target() != null) {
        marked.add(queue.key);
      }
    }
  }

  /** Ends the polls without targets, after the writer's thread has ended. */
  public void close() {
    polls.forEach(poll -> poll.complete(List.of()));
  }
}
