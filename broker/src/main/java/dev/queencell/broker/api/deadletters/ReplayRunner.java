package dev.queencell.broker.api.deadletters;

import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.engine.DeadLetterCommands;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.storage.ReplayJob;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.DeadLetterCalls;
import dev.queencell.broker.writer.calls.MoveCalls;
import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.share.Throttle;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Background thread that runs the jobs that replay dead letters in bulk. It advances the jobs round
 * robin while this broker owns the database. It reads the running jobs whenever the broker becomes
 * the owner, so a job resumes after a crash or a failover. Without a job it does not query the
 * database. Thread-safe.
 */
public final class ReplayRunner implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplayRunner.class);
  private static final long ROUND_MS = 100;
  private static final long IDLE_MS = 1_000;

  /** How long a blocked job backs off. */
  private static final long BACK_OFF_NANOS = 1_000_000_000L;

  /** The most dead letters in one commit. */
  private static final int STEP_LETTERS_MAX = 1_000;

  /** A job fails after this many consecutive errors. An unavailable database does not count. */
  private static final int FAULTS_MAX = 3;

  final ReplayJobs jobs;

  private final WriterCalls calls;
  private final Maintenance maintenance;
  private final Map<UUID, Run> runs = new ConcurrentHashMap<>();
  private final AtomicBoolean started = new AtomicBoolean();
  private final Housekeeping thread = new Housekeeping("dead-letter-replay");
  private final Runnable wake;

  /** The epoch of the term whose jobs have been read; -1 for none. */
  private long knownEpoch = -1;

  /**
   * The in-memory state of a running dead-letter replay job: its rate limiter, its consecutive
   * errors, and what blocks it.
   */
  private static final class Run {
    final UUID tenant;
    final Throttle pace;
    volatile String waitsFor;
    int faults;

    /** The job of a heavy tenant skips its steps until then. */
    long pacedUntilNanos = System.nanoTime();

    Run(ReplayJob job) {
      tenant = job.tenant();
      pace = Throttle.ofSteps(job.order().perSecond(), System.nanoTime());
    }
  }

  /** Starts the thread. */
  public ReplayRunner(WriterCalls calls, Maintenance maintenance) {
    this.calls = calls;
    this.maintenance = maintenance;
    this.jobs = new ReplayJobs(calls);
    this.wake = thread.whileBusy("replay dead letters", ROUND_MS, IDLE_MS, this::round);
  }

  /** Wakes the thread, because a job may have been started, or may have come with its tenant. */
  public void wake() {
    started.set(true);
    wake.run();
  }

  /** Why a running job is blocked; null when it is not. */
  String waitsFor(UUID id) {
    if (maintenance.pushPaused()) {
      return "pushes are paused for the whole cell";
    }
    var run = runs.get(id);
    return run == null ? null : run.waitsFor;
  }

  /** Gives every job a step; false when there is nothing to do. */
  private boolean round() {
    var term = calls.termNow();
    if (term == null || maintenance.pushPaused()) {
      return false;
    }
    try {
      readJobs(term);
      runs.forEach((id, run) -> step(term, id, run));
      return !runs.isEmpty();
    } catch (EngineUnavailableException e) {
      LOG.debug("replay jobs are delayed: {}", e.getMessage());
      return false;
    }
  }

  private void readJobs(Term term) {
    if (started.getAndSet(false) || term.epoch != knownEpoch) {
      // A read that fails is repeated by the next round.
      knownEpoch = -1;
      jobs.running(new DeadLetterCalls(term))
          .forEach(job -> runs.putIfAbsent(job.id(), new Run(job)));
      knownEpoch = term.epoch;
    }
  }

  private void step(Term term, UUID id, Run run) {
    var moving = new MoveCalls(term).refusal(run.tenant);
    if (moving != null) {
      if (moving.hasMoved()) {
        runs.remove(id);
      }
      return;
    }
    if (System.nanoTime() - run.pacedUntilNanos < 0) {
      return;
    }
    int letters = run.pace.takeAvailable(STEP_LETTERS_MAX, System.nanoTime());
    if (letters == 0) {
      return;
    }
    long beginNanos = System.nanoTime();
    try {
      var step =
          jobs.step(new DeadLetterCalls(term), run.tenant, id, letters)
              .filter(done -> done.job().isRunning());
      run.faults = 0;
      run.waitsFor = step.map(DeadLetterCommands.Step::waitsFor).orElse(null);
      if (step.isEmpty()) {
        runs.remove(id);
      }
    } catch (EngineUnavailableException e) {
      // The refusal may apply to this tenant alone.
      run.waitsFor = e.getMessage();
    } catch (IllegalStateException e) {
      LOG.warn("a step of replay job {} failed", id, e);
      run.waitsFor = e.getMessage();
      if (++run.faults >= FAULTS_MAX) {
        jobs.end(run.tenant, id, ReplayJob.State.FAILED, e.getMessage());
      }
    }
    calls.shares().pace.charge(run.tenant, System.nanoTime() - beginNanos);
    run.pacedUntilNanos = System.nanoTime() + calls.shares().pace.waitNanos(run.tenant);
    if (run.waitsFor != null) {
      run.pace.emptyAt(System.nanoTime() + BACK_OFF_NANOS);
    }
  }

  /** Ends the thread; the jobs stay for the next owner. */
  @Override
  public void close() {
    thread.close();
  }
}
