package dev.queencell.proxy.features.targets;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.targets.TargetCall;
import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.edge.Edge;
import dev.queencell.proxy.edge.TargetRequests;
import dev.queencell.proxy.egress.EgressPolicy;
import dev.queencell.proxy.egress.Endpoints;
import dev.queencell.proxy.heap.ProxyHeapPlan;
import java.io.IOException;
import java.net.URI;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The consumer of all queues that have a target. The broker lists a target that is due ({@link
 * Listings}); the target gets slots for its calls ({@link Slots}); a pop fills them; and each
 * message is POSTed and then acknowledged with the {@link CallVerdict}. A virtual thread stays with
 * a slot for as long as it is refilled.
 *
 * <p>Whatever goes wrong here, a lease expires or a listing is repeated. So a failure is only
 * logged, and a proxy may be killed at any time.
 */
public final class Deliverer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Deliverer.class);

  /** A lease outlasts its call by the time that the acknowledgement may wait for a broker. */
  private static final int LEASE_MARGIN_SECONDS = 30;

  /** A response is held whole, so a pop takes no more of the plan's largest payloads than this. */
  private static final long POP_BYTES_MAX = 16 * 1024 * 1024;

  /** How long the pop of a busy target waits for its next message. */
  private static final long LINGER_MS = 1_500;

  /** A rate's pause is checked again after this time, since the plan may have changed. */
  private static final long PAUSE_MS_MAX = 1_000;

  /** How long a stop waits for calls, before it cuts them. */
  private static final long DRAIN_MS = 2_000;

  /** How long a stop then waits for the broker to learn of the cuts. Otherwise leases expire. */
  private static final long REPORT_CUTS_MS = 3_000;

  private final InstantSource clock = InstantSource.system();
  private final Edge edge;
  private final EgressPolicy policy;
  private final TargetRequests broker;
  private final Tenants tenants;
  private final Endpoints endpoints;
  private final Consent consent;
  private final CallCounts counts;
  private final Slots slots;
  private final Listings listings;

  /**
   * Starts delivering.
   *
   * @throws IllegalStateException when the operator's certificates can't be read
   */
  public Deliverer(Edge edge, EgressPolicy policy, TargetRequests broker) {
    int callsMax = ProxyHeapPlan.OWN.targetCallsMax();
    this.edge = edge;
    this.policy = policy;
    this.broker = broker;
    tenants = new Tenants(edge.directory);
    endpoints = new Endpoints(policy, callsMax);
    consent = new Consent(endpoints, clock);
    counts = new CallCounts(edge.metrics);
    slots =
        new Slots(
            callsMax, edge.directory::proxies, this::slotsOf, turn -> start(() -> take(turn)));
    edge.metrics.budget("target_calls", slots::use);
    edge.metrics.gauge("targets_waiting", "Due targets that wait for a call", slots::queued);
    edge.metrics.gauge(
        "target_connections_opened", "Connections opened to targets", endpoints::connectionsOpened);
    listings = new Listings(tenants, edge.owners, slots::listed);
  }

  private long slotsOf(UUID tenant) {
    var cluster = tenants.cluster(tenant).filter(TargetRequests::allows);
    long limit = cluster.map(one -> one.limits().get(PlanLimit.MAX_TARGET_CALLS)).orElse(0L);
    boolean isEnforced = edge.enforcement.isOn() || policy.isPublic();
    boolean applies = cluster.isEmpty() || (isEnforced && limit != ClusterLimits.UNLIMITED);
    return applies ? limit : Long.MAX_VALUE;
  }

  private static void start(Runnable work) {
    Thread.ofVirtual()
        .name("target")
        .uncaughtExceptionHandler((_, e) -> LOG.error("a delivery to a target failed", e))
        .start(work);
  }

  private void take(Slots.Turn turn) {
    var target = turn.target();
    var cluster = tenants.cluster(target.tenant()).orElse(null);
    List<Job> jobs = List.of();
    try {
      jobs = cluster == null ? jobs : jobs(cluster, turn);
    } catch (IOException | HttpProblem e) {
      LOG.debug("can't pop for {}: {}", target, e.toString());
    } finally {
      turn.popped(jobs.size());
    }
    jobs.forEach(job -> start(() -> work(cluster, turn, job)));
  }

  /** Pops, unless the target has yet to consent or its tenant is at its rate. */
  private List<Job> jobs(ClusterView cluster, Slots.Turn turn) throws IOException {
    var target = turn.target();
    if (policy.isPublic() && !target.consented()) {
      challenge(cluster, turn);
      return List.of();
    }
    long pauseMs = broker.pauseMs(cluster);
    if (pauseMs > 0) {
      turn.putOff();
      Interrupts.sleep(Math.min(pauseMs, PAUSE_MS_MAX));
      return List.of();
    }
    return pop(cluster, turn, TargetCall.pop(target.revision()), null);
  }

  /**
   * @param acknowledgement null for none
   */
  private List<Job> pop(
      ClusterView cluster, Slots.Turn turn, TargetCall call, ObjectNode acknowledgement)
      throws IOException {
    var query = query(cluster, turn);
    var share = broker.share(cluster);
    List<Job> jobs = List.of();
    try {
      var json = broker.pop(cluster, turn.target().queue(), query, call, acknowledgement, share);
      jobs = json == null ? jobs : Popped.jobs(json, share::close);
      return jobs;
    } finally {
      if (jobs.isEmpty()) {
        share.close();
      }
    }
  }

  private void challenge(ClusterView cluster, Slots.Turn turn) throws IOException {
    var target = turn.target();
    turn.keep(1);
    var verdict = consent.ask(target).orElse(null);
    turn.challenged();
    if (verdict != null) {
      count(cluster, target, verdict.outcome());
      broker.report(cluster, target.queue(), verdict.call(target), verdict.error());
      if (verdict.outcome() != Outcome.CONSENTED) {
        turn.keep(0);
        Interrupts.sleep(Consent.PAUSE_MS);
      }
    }
  }

  private String query(ClusterView cluster, Slots.Turn turn) {
    long payloadBytes = Math.max(1, cluster.limits().get(PlanLimit.MAX_PAYLOAD_BYTES));
    long bytesMax = Math.min(POP_BYTES_MAX, broker.availableBytes(cluster));
    int batch = Math.clamp(bytesMax / payloadBytes, 1, turn.slots());
    int leaseSeconds = turn.target().timeoutSeconds() + LEASE_MARGIN_SECONDS;
    var query = "batch=" + batch + "&partitions=" + batch + "&leaseSeconds=" + leaseSeconds;
    boolean waits = turn.mayWait() && broker.mayWait(cluster);
    return waits ? query + "&wait=true&timeout=" + LINGER_MS : query;
  }

  /** Delivers a job, and then each one that refills its slot. */
  private void work(ClusterView popper, Slots.Turn turn, Job first) {
    for (var job = first; job != null; ) {
      job = deliver(edge.directory.newest(popper), turn, job);
    }
  }

  /** Returns the next job of the slot, or frees the slot and returns null. */
  private Job deliver(ClusterView cluster, Slots.Turn turn, Job job) {
    var target = turn.target();
    Slots.Turn refill = null;
    List<Job> next = List.of();
    try {
      var verdict = call(target, job);
      count(cluster, target, verdict.outcome());
      if (verdict.outcome().isHandled() && broker.pauseMs(cluster) == 0) {
        refill = turn.refill();
      }
      next = acknowledge(cluster, refill, verdict.call(target), verdict.acknowledgement(job));
    } catch (IOException e) {
      LOG.debug("can't acknowledge a call of {}: {}", target, e.toString());
    } finally {
      if (refill == null) {
        turn.callEnded();
      } else {
        refill.popped(next.size());
      }
    }
    return next.isEmpty() ? null : next.getFirst();
  }

  /**
   * Acknowledges with the pop of a refill, and returns its job. A pop that fails has not confirmed
   * the acknowledgement, which is then sent alone.
   *
   * @param refill null for none
   */
  private List<Job> acknowledge(
      ClusterView cluster, Slots.Turn refill, TargetCall call, ObjectNode acknowledgement)
      throws IOException {
    if (refill != null) {
      try {
        return pop(cluster, refill, call, acknowledgement);
      } catch (IOException | HttpProblem e) {
        LOG.debug("can't pop for {}: {}", refill.target(), e.toString());
      }
    }
    broker.acknowledge(cluster, call, acknowledgement);
    return List.of();
  }

  private CallVerdict call(DueTarget target, Job job) {
    try (var _ = job.payload()) {
      if (!job.isReadable()) {
        return CallVerdict.UNDECRYPTABLE;
      }
      var result = endpoints.post(new SignedCall(target, clock).of(job));
      return CallVerdict.of(result, target, clock.instant());
    }
  }

  private void count(ClusterView cluster, DueTarget target, Outcome outcome) {
    counts.count(cluster, URI.create(target.url()).getHost(), outcome);
  }

  @Override
  public void close() {
    listings.close();
    slots.close();
    endpoints.stop();
    slots.awaitFree(DRAIN_MS);
    endpoints.cutCalls();
    slots.awaitFree(REPORT_CUTS_MS);
    endpoints.close();
  }
}
