package dev.queencell.broker.writer.admin;

import dev.queencell.broker.engine.BacklogChart;
import dev.queencell.broker.engine.BacklogChart.Gap;
import dev.queencell.broker.engine.BacklogChart.Sample;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.tenant.Tenant;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.share.Budget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Samples each queue's backlog once a minute, and keeps the last hour in memory for charts. Stored
 * counts can't give the backlog, because seeks, purges and new groups change it too. With too many
 * partitions or queues with a backlog, the whole sample is skipped, so none is partial.
 *
 * <p>Samples are numbered, and cover the tenants in memory. An unloaded tenant's backlog does not
 * change, so its load records one {@link Gap} per queue: a backlog for a range of missed samples.
 */
public final class BacklogSamples {
  private static final int MINUTES_KEPT = 60;

  private static final int PARTITIONS_MAX = 50_000; // A sample visits each on the writer's thread.

  private static final int QUEUES_MAX = 5_000; // With a backlog in one sample, at 16 bytes each.

  /** The gaps of all tenants; each takes 40 bytes, and each tenant with gaps 150 more. */
  private static final int GAPS_MAX = 10_000;

  private final OpenCommit commit;
  private final QueueDirectory directory;
  private final Tenants tenants;
  private final List<Sample> samples = new ArrayList<>();
  private final Map<UUID, List<Gap>> gaps = new HashMap<>();
  private final Budget<UUID> gapBudget = new Budget<>(GAPS_MAX);
  private int nextNumber; // Of the next sample.

  private record Backlog(long queueId, long messages) {}

  public BacklogSamples(OpenCommit commit, QueueDirectory directory, Tenants tenants) {
    this.commit = commit;
    this.directory = directory;
    this.tenants = tenants;
  }

  /** Takes the current minute's sample, or replaces it. */
  public void take() {
    int minute = (int) TimeUnit.MICROSECONDS.toMinutes(commit.wallMicros());
    // A sample of a later minute exists only if the wall clock was set back.
    samples.removeIf(old -> old.minute() < minute - MINUTES_KEPT || old.minute() >= minute);
    dropGapsBefore(samples.isEmpty() ? nextNumber : samples.getFirst().number());
    if (directory.partitionCount() > PARTITIONS_MAX) {
      return;
    }
    var loaded = directory.queues().stream().filter(one -> !tenants.isUnloaded(one.tenant()));
    var backlogs = backlogsOf(loaded);
    if (backlogs.size() <= QUEUES_MAX) {
      var ids = backlogs.stream().mapToLong(Backlog::queueId).toArray();
      var messages = backlogs.stream().mapToLong(Backlog::messages).toArray();
      samples.add(new Sample(nextNumber++, minute, ids, messages));
    }
  }

  private List<Backlog> backlogsOf(Stream<Queue> queues) {
    return queues
        .map(queue -> new Backlog(queue.id, QueueViews.of(queue, commit.timeline()).pending()))
        .filter(backlog -> backlog.messages > 0)
        .toList();
  }

  private void dropGapsBefore(int number) {
    gaps.forEach((tenant, own) -> {
      own.removeIf(gap -> gap.endSample() <= number);
      gapBudget.giveBack(tenant, gapBudget.held(tenant) - own.size());
    });
    gaps.values().removeIf(List::isEmpty);
  }

  /** Notes the first sample that a tenant will miss; call this before its state changes. */
  public void unloading(UUID id) {
    var tenant = tenants.find(id);
    if (tenant != null && !tenants.isUnloaded(id)) {
      if (tenant.state() == Tenant.State.EMPTY) {
        // Without queues, it is about to move here from another cell; old samples would show 0.
        startOver(tenant);
      }
      tenant.missSamplesFrom(nextNumber);
    }
  }

  /**
   * Fills in the samples that a tenant has missed, or hides its earlier ones if the gaps exceed its
   * share. Call this as its load ends, before a deadline can change the backlogs.
   */
  public void fillIn(Tenant tenant) {
    int first = tenant.firstMissedSample();
    tenant.missSamplesFrom(nextNumber);
    boolean missedNone = samples.isEmpty() || first == nextNumber;
    if (missedNone) {
      return;
    }
    var backlogs = backlogsOf(directory.queuesOf(tenant.id).stream());
    if (backlogs.isEmpty()) {
      return;
    }
    if (backlogs.size() > gapBudget.available(tenant.id)) {
      startOver(tenant);
      return;
    }
    gapBudget.take(tenant.id, backlogs.size());
    var own = gaps.computeIfAbsent(tenant.id, _ -> new ArrayList<>(backlogs.size()));
    backlogs.forEach(one -> own.add(new Gap(first, nextNumber, one.queueId, one.messages)));
  }

  /** Makes a tenant's charts begin with the next sample. */
  private void startOver(Tenant tenant) {
    tenant.hideSamplesBefore(nextNumber);
    gaps.remove(tenant.id);
    gapBudget.giveBack(tenant.id, gapBudget.held(tenant.id));
  }

  public BacklogChart chart(Scope scope) {
    var tenant = tenants.find(scope.tenant());
    int first = tenant == null ? 0 : tenant.firstShownSample();
    return new BacklogChart(
        directory.queuesOf(scope.tenant()).stream()
            .filter(queue -> queue.isIn(scope))
            .map(queue -> queue.id)
            .collect(Collectors.toSet()),
        samples.stream().filter(sample -> sample.number() >= first).toList(),
        List.copyOf(gaps.getOrDefault(scope.tenant(), List.of())));
  }
}
