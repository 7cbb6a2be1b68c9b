package dev.queencell.broker.writer.calls;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.Declared;
import dev.queencell.broker.engine.Declarer;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.EngineStats;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.ExpiringMessages;
import dev.queencell.broker.engine.ExtendOutcome;
import dev.queencell.broker.engine.KnownQueues;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopTicket;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.QueueSettings;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.Ownership;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterParts;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.broker.writer.ack.AckCommand;
import dev.queencell.broker.writer.ack.FailedBatches;
import dev.queencell.broker.writer.admin.ExpiryForecast;
import dev.queencell.broker.writer.admin.QueueViews;
import dev.queencell.broker.writer.pop.PopCommand;
import dev.queencell.broker.writer.push.CapCheck;
import dev.queencell.broker.writer.push.PushCommand;
import dev.queencell.broker.writer.queue.QueueTotals;
import dev.queencell.broker.writer.queue.StorageQuota;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import tools.jackson.databind.node.ObjectNode;

/**
 * Implements the calls of {@link Engine} that the writer thread handles: a push, pop or
 * acknowledgement becomes a {@code Command} in the current writer's inbox. A subclass adds
 * acquiring and keeping the ownership of the database. Thread-safe.
 */
public abstract class EngineCalls implements Engine {
  private static final long STORAGE_CHECK_NANOS_MAX = 1_000_000_000;

  private final WriterCalls calls;
  private final Ownership ownership;
  private final PopCalls pops;

  private record PartitionLease(String partitionId, String leaseId) {}

  protected EngineCalls(WriterCalls calls) {
    this.calls = calls;
    this.ownership = calls.ownership;
    this.pops = new PopCalls(calls);
  }

  /** Access to the writer for the calls that {@link Engine} does not declare. */
  public WriterCalls calls() {
    return calls;
  }

  @Override
  public Role role() {
    return ownership.role();
  }

  @Override
  public String ownerUrl() {
    return ownership.ownerUrl();
  }

  @Override
  public Shares shares() {
    return calls.shares();
  }

  @Override
  public Metering metering() {
    return calls.metering;
  }

  @Override
  public EngineStats stats() {
    return calls.stats();
  }

  /** Lets the writer gather the next calls into one commit, until the result is run. */
  @Override
  public Runnable burst() {
    var term = ownership.termNow();
    if (term == null) {
      return () -> {};
    }
    term.parts.inbox.beginBurst();
    return term.parts.inbox::endBurst;
  }

  /** Refused between terms. If the commit takes too long, the items fail as in doubt. */
  @Override
  public CompletableFuture<List<PushOutcome>> startPush(
      UUID tenant, List<PushItem> items, QueueCaps caps) {
    var term = ownership.requiredTerm();
    ownership.counters.pushRequests.increment();
    var response = term.start(new PushCommand(tenant, items, caps, ownership.repeatedPushes));
    // Null signals the timeout. Its callback outlives the response, so it must hold no payloads.
    var clock = term.clock;
    WriterCalls.whenLate(
        clock, response, WriterCalls.deadlineNanos(clock), () -> response.complete(null));
    return response.thenApply(outcomes -> {
      ownership.counters.pushMessages.add(items.size());
      return outcomes == null ? PushOutcome.allFailed(items, PushOutcome.IN_DOUBT) : outcomes;
    });
  }

  /** Checks queues and partitions against the caps as a push would, and creates none of them. */
  @Override
  public CompletableFuture<Void> startCapCheck(
      UUID tenant, List<Destination> destinations, QueueCaps caps) {
    var check = new WriterTask<Void>(tenant, WriterTask.underCaps(caps, destinations, _ -> null));
    return ownership
        .requiredTerm()
        .start(check.using(names -> CapCheck.name(caps, destinations, names)));
  }

  /** Throws 403 for a tenant whose storage is full, if the request does not reach the writer. */
  @Override
  public void requireStorage(UUID tenant, QueueCaps caps) {
    if (caps.retainedBytesMax == TenantLimits.UNLIMITED) {
      return;
    }
    try {
      var term = ownership.requiredTerm();
      var quota = term.parts.appends.quota();
      if (!quota.isKnownToPass(tenant, caps, term.nowMicros())) {
        // The caller needs no commit, so only a tenant that was full waits for the measurement.
        boolean wasFull = ownership.tenants().wasFull(tenant);
        var measured = term.tell(tenant, _ -> quota.requireRoom(tenant, caps));
        if (wasFull) {
          EngineResults.await(
              measured,
              STORAGE_CHECK_NANOS_MAX,
              () -> new EngineUnavailableException("the database does not respond", null));
        }
      }
    } catch (EngineUnavailableException e) {
      if (ownership.tenants().wasFull(tenant)) { // No measurement came, so the last verdict holds.
        throw StorageQuota.briefRefusal();
      }
    }
  }

  @Override
  public KnownQueues knownQueues(UUID tenant) {
    return ownership.knownQueues(tenant);
  }

  /** For a retried push: the ids of the messages that earlier attempts have stored, by tag. */
  @Override
  public Map<Long, UUID> findStored(UUID tenant, List<PushItem> items) {
    return ownership.repeatedPushes.findStored(calls, tenant, items);
  }

  /** Between terms, the pop waits for the next one. */
  @Override
  public PopTicket pop(PopRequest request) {
    ownership.counters.popRequests.increment();
    if (ownership.role() == Role.STANDBY) {
      throw ownership.refusal();
    }
    // If too many pops wait (are parked), a long poll returns at once; its client polls again.
    boolean waits =
        request.waitMs() > 0 && ownership.counters.parked.sum() < Limits.PARKED_CONSUMERS_MAX;
    var command = new PopCommand(request, waits, pops);
    pops.enter(command);
    return command;
  }

  @Override
  public CompletableFuture<ExtendOutcome> startExtend(UUID tenant, String leaseId, int seconds) {
    UUID id;
    try {
      id = UUID.fromString(leaseId);
    } catch (IllegalArgumentException e) {
      var noSuchLease = new ExtendOutcome(0, null);
      return CompletableFuture.completedFuture(noSuchLease);
    }
    int bounded = Math.clamp(seconds, 0, Limits.LEASE_SECONDS_MAX);
    return calls.start(
        tenant, term -> term.ask(tenant, writer -> writer.leases.renew(tenant, id, bounded)));
  }

  /** The acknowledgements of one partition and lease form one command, a part of the request. */
  @Override
  public CompletableFuture<List<AckOutcome>> startAck(
      UUID tenant, Grants grants, String group, List<AckItem> items) {
    ownership.counters.ackRequests.increment();
    ownership.counters.ackMessages.add(items.size());
    var outcomes = new AckOutcome[items.size()];
    // Each part fills in its outcomes, and then completes with null, or else with its refusal.
    var parts = new ArrayList<CompletableFuture<EngineUnavailableException>>();
    var failed = FailedBatches.of(items);
    for (var indices : byPartitionAndLease(items)) {
      var own = new ArrayList<AckItem>(indices.size());
      for (int index : indices) {
        own.add(items.get(index));
      }
      var text = own.getFirst().partitionId();
      var id = PartitionId.parse(text);
      if (id == null) {
        indices.forEach(i -> outcomes[i] = AckOutcome.refused(AckOutcome.noUuid(text)));
      } else {
        var decided =
            calls.submit(tenant, () -> new AckCommand(tenant, grants, group, id, own, failed));
        parts.add(decided.handle((known, failure) -> fillIn(indices, known, failure, outcomes)));
      }
    }
    CompletableFuture<?> all =
        parts.size() == 1
            ? parts.getFirst()
            : CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new));
    return all.thenApply(_ -> joined(parts, outcomes));
  }

  /** Throws if any part was refused, so that the call is repeated; in doubt if any may be done. */
  private List<AckOutcome> joined(
      List<CompletableFuture<EngineUnavailableException>> parts, AckOutcome[] outcomes) {
    EngineUnavailableException last = null;
    int notDone = 0;
    for (var part : parts) {
      var refusal = part.join();
      if (refusal != null) {
        last = refusal;
        notDone += refusal.inDoubt() ? 0 : 1;
      }
    }
    if (last != null) {
      throw notDone == parts.size() ? last : EngineUnavailableException.inDoubt(last.getMessage());
    }
    for (var outcome : outcomes) {
      if (!outcome.success()) {
        ownership.counters.ackFailed.increment();
      }
    }
    return Arrays.asList(outcomes);
  }

  private static Collection<List<Integer>> byPartitionAndLease(List<AckItem> items) {
    if (items.size() == 1) {
      return List.of(List.of(0));
    }
    Map<PartitionLease, List<Integer>> indices = new LinkedHashMap<>();
    PartitionLease last = null; // Neighbours usually share a key, which spares the lookup.
    List<Integer> ofLast = null;
    for (int i = 0; i < items.size(); i++) {
      var item = items.get(i);
      var lease = item.leaseId() == null ? "" : item.leaseId();
      if (last == null
          || !last.leaseId.equals(lease)
          || !Objects.equals(last.partitionId, item.partitionId())) {
        last = new PartitionLease(item.partitionId(), lease);
        ofLast = indices.computeIfAbsent(last, key -> new ArrayList<>());
      }
      ofLast.add(i);
    }
    return indices.values();
  }

  /** Copies a part's outcomes to their indices in the request; returns its refusal, or null. */
  private static EngineUnavailableException fillIn(
      List<Integer> indices, AckOutcome[] known, Throwable failure, AckOutcome[] outcomes) {
    if (WriterCalls.cause(failure) instanceof EngineUnavailableException refusal) {
      return refusal;
    }
    if (failure != null) {
      throw new IllegalStateException(failure);
    }
    for (int i = 0; i < known.length; i++) {
      outcomes[indices.get(i)] = known[i];
    }
    return null;
  }

  /** New options may change how stored bytes are estimated; the call then awaits their recount. */
  @Override
  public QueueView configure(UUID tenant, QueueSettings settings, QueueCaps caps) {
    var wait = new BackgroundWait(calls, tenant);
    var recountsBytes = new AtomicBoolean();
    WriterTask.Body<QueueView> configure =
        writer -> {
          var found = writer.directory.find(tenant, settings.queue());
          var size = found == null ? null : found.storedSize();
          var view = writer.queueAdmin.configure(tenant, settings);
          recountsBytes.set(
              found != null
                  && new QueueTotals(found).isCounting()
                  && !found.storedSize().equals(size));
          return view;
        };
    var view =
        calls.inSteps(tenant, WriterTask.underCaps(caps, settings.destinations(), configure));
    if (recountsBytes.get()) {
      wait.untilCounted(settings.queue());
    }
    return view;
  }

  @Override
  public Declared declare(UUID tenant, QueueSettings settings, Declarer declarer, QueueCaps caps) {
    WriterTask.Body<Declared> declare =
        writer -> writer.queueAdmin.declare(tenant, settings, declarer);
    return calls.inSteps(tenant, WriterTask.underCaps(caps, settings.destinations(), declare));
  }

  /** Counts the messages that new options would discard; {@code replace} resets omitted ones. */
  @Override
  public ExpiringMessages expiringUnder(
      UUID tenant, String queue, ObjectNode options, boolean replace) {
    if (!replace && ExpiryForecast.OPTIONS.stream().noneMatch(options::has)) {
      return ExpiringMessages.NONE;
    }
    return calls.inSteps(
        tenant,
        (writer, command) -> {
          var found = writer.directory.find(tenant, queue);
          if (found == null) {
            command.finish(ExpiringMessages.NONE);
          } else {
            var changed = OptionsJson.apply(found.options(), options, replace);
            new ExpiryForecast(writer.commit, writer.reader, found, changed).start(command::finish);
          }
        });
  }

  @Override
  public List<QueueView> queues(UUID tenant) {
    var views = calls.onQueues(tenant, (_, queue) -> QueueViews.of(queue, timeline()));
    return views.sorted(Comparator.comparing(QueueView::name)).toList();
  }

  @Override
  public Optional<QueueView> queue(UUID tenant, String queue, String group) {
    return calls.onQueue(tenant, queue, found -> QueueViews.of(found, group, true, timeline()));
  }

  @Override
  public boolean isUsed(UUID tenant, String queue) {
    return calls.onQueue(tenant, queue, found -> found.partitionCount() > 0).orElse(false);
  }

  @Override
  public boolean deleteQueue(UUID tenant, String queue) {
    return calls.onWriter(tenant, writer -> writer.removals.deleteQueue(tenant, queue));
  }

  @Override
  public Timeline timeline() {
    return calls.timeline();
  }

  /**
   * Submits pops to the current writer, or to the next one during a reload, and releases the leases
   * of responses that did not reach their consumer. Thread-safe.
   */
  private record PopCalls(WriterCalls calls) implements PopCommand.Calls {
    @Override
    public Clock clock() {
      return calls.clock;
    }

    @Override
    public void enter(PopCommand pop) {
      var term = calls.termNow();
      if (term == null) {
        pop.waitForTerm();
      } else {
        term.post(pop);
      }
    }

    @Override
    public CompletableFuture<?> nextTerm(PopCommand pop) {
      return pop.isLongPoll
          ? calls.ownership.servingTermForParked(pop.tenant)
          : calls.ownership.servingTerm(pop.tenant, pop.cameNanos + WriterCalls.RESPONSE_NANOS_MAX);
    }

    @Override
    public void forget(PopCommand pop) {
      pop.stopWaitingForTerm();
      var term = calls.termNow();
      if (term != null) {
        var _ = term.tell(pop.tenant, writer -> writer.parked.leave(pop));
      }
    }

    @Override
    public void giveBack(PopCommand pop, UUID leaseId) {
      if (leaseId != null) {
        Consumer<WriterParts> giveBack =
            writer -> writer.leases.giveBack(pop.tenant, leaseId, pop.number);
        var _ = calls.start(pop.tenant, term -> term.tell(pop.tenant, giveBack));
      }
    }
  }
}
