package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.journal.Journal;
import dev.queencell.broker.journal.Snapshot;
import dev.queencell.broker.journal.Snapshot.StoredTime;
import dev.queencell.broker.journal.Storage;
import dev.queencell.broker.share.HeapPlan.Part;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.store.Disk;
import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.HashRow;
import dev.queencell.broker.store.Rows.HighestIds;
import dev.queencell.broker.store.Rows.SegmentRow;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentCodec;
import dev.queencell.broker.store.TenantSummary;
import dev.queencell.broker.writer.JournalStage.Closed;
import dev.queencell.broker.writer.JournalStage.Written;
import dev.queencell.broker.writer.ack.AckByCount;
import dev.queencell.broker.writer.ack.AckWork;
import dev.queencell.broker.writer.ack.Acknowledgements;
import dev.queencell.broker.writer.ack.RecentErrors;
import dev.queencell.broker.writer.admin.BacklogRanking;
import dev.queencell.broker.writer.admin.DeferredSweep;
import dev.queencell.broker.writer.admin.GroupAdmin;
import dev.queencell.broker.writer.admin.GroupStates;
import dev.queencell.broker.writer.admin.Inventories;
import dev.queencell.broker.writer.admin.QueueAdmin;
import dev.queencell.broker.writer.dedup.DedupWindows;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.delivery.EndedLeases;
import dev.queencell.broker.writer.delivery.Leases;
import dev.queencell.broker.writer.delivery.MessageTimeouts;
import dev.queencell.broker.writer.delivery.OpenBudget;
import dev.queencell.broker.writer.delivery.Requeue;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.entries.EntryCache;
import dev.queencell.broker.writer.inbox.CommitPace;
import dev.queencell.broker.writer.inbox.Inbox;
import dev.queencell.broker.writer.inbox.Work;
import dev.queencell.broker.writer.inbox.WriterWork;
import dev.queencell.broker.writer.intake.AppendWatch;
import dev.queencell.broker.writer.intake.Appends;
import dev.queencell.broker.writer.intake.CellLoad;
import dev.queencell.broker.writer.intake.Overload;
import dev.queencell.broker.writer.intake.PushWork;
import dev.queencell.broker.writer.intake.ReplayWork;
import dev.queencell.broker.writer.intake.SegmentPacker;
import dev.queencell.broker.writer.pop.GroupPops;
import dev.queencell.broker.writer.pop.Offers;
import dev.queencell.broker.writer.pop.ParkedPops;
import dev.queencell.broker.writer.pop.PopDiscovery;
import dev.queencell.broker.writer.pop.PopMatch;
import dev.queencell.broker.writer.pop.PopServer;
import dev.queencell.broker.writer.pop.PopWork;
import dev.queencell.broker.writer.residency.Eviction;
import dev.queencell.broker.writer.residency.Residency;
import dev.queencell.broker.writer.residency.TenantLoader;
import dev.queencell.broker.writer.residency.TenantRows;
import dev.queencell.broker.writer.residency.TenantUnloader;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import dev.queencell.broker.writer.retention.TableSlots;
import dev.queencell.broker.writer.sqs.HandleWork;
import dev.queencell.broker.writer.sqs.PopRepeat;
import dev.queencell.broker.writer.sqs.SqsMoveWork;
import dev.queencell.broker.writer.sqs.SqsQueues;
import dev.queencell.broker.writer.sqs.SqsSendWork;
import dev.queencell.broker.writer.state.ColdReader;
import dev.queencell.broker.writer.state.CursorWrites;
import dev.queencell.broker.writer.state.Encryption;
import dev.queencell.broker.writer.state.EngineCounters;
import dev.queencell.broker.writer.state.FormerIds;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.OpenCommit;
import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.QueueDirectory;
import dev.queencell.broker.writer.state.QueueIndex;
import dev.queencell.broker.writer.state.QueueMinutes;
import dev.queencell.broker.writer.state.StorageQuota;
import dev.queencell.broker.writer.state.TailCache;
import dev.queencell.broker.writer.state.WriterClock;
import dev.queencell.broker.writer.tenant.Ledger;
import dev.queencell.broker.writer.tenant.Tenant;
import dev.queencell.broker.writer.tenant.Tenants;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The thread that owns all queues, decides everything about them in memory, and makes its decisions
 * durable with one transaction at a time.
 *
 * <p>The loop: gather what waits; let each piece of work decide; seal the new segments; hand ready
 * partitions to waiting consumers; write one commit; answer everybody it carried. So a lone request
 * commits at once, the next transaction fills while one is in flight and while the {@link
 * CommitPace} asks for a pause, and a push whose consumer is parked is appended and leased by the
 * same commit. Memory runs ahead of the commit; when a commit fails, the whole term's memory is
 * dropped and loaded anew, so that it never holds what PostgreSQL does not.
 *
 * <p>While the {@link JournalStage}'s thread writes a commit, the writer decides the next one if
 * enough work waits. That next commit is dropped with the memory when the one before fails.
 *
 * <p>The writer also wires the rooms together. Each part gets the parts that it uses, and no room
 * knows the writer.
 */
final class Writer implements WriterWork.Processor {
  private static final int COMMIT_WORKS_MAX = 4_096;
  private static final long COMMIT_BYTES_MAX = 8L * 1024 * 1024;

  /** The partitions, and the cursors, of a checkpoint in a commit that requests wait for. */
  private static final int CHECKPOINT_STEP_ROWS = 128;

  /** The same in a commit at a start or stop. */
  private static final int CHECKPOINT_ROWS_MAX = 10_000;

  private static final long CHECKPOINT_INTERVAL_NANOS = 5_000_000_000L;
  private static final long WAIT_NANOS_MAX = 3_600_000_000_000L;

  // The parts at which commands enter; only classes of this package see them.
  final Journal journal;
  final JournalStage stage;
  final Inbox inbox;
  final WriterClock clock;
  final OpenCommit commit;
  final CursorWrites cursorWrites;
  final Encryption encryption;
  final Tenants tenants;
  final Ledger ledger;
  final QueueIndex queues = new QueueIndex();

  final QueueMinutes history;
  final QueueDirectory directory;
  final ColdReader reader;
  final Entries entries;
  final AppendWatch appendWatch = new AppendWatch();
  final TableSlots slots = new TableSlots();
  final EndedLeases ended;
  final Leases leases;
  final OpenBudget budget;
  final Cursors cursors;
  final ParkedPops parked;
  final RetentionSchedule retention;
  final QueueAdmin queueAdmin;
  final GroupAdmin groupAdmin;
  final SqsQueues sqsQueues;
  final GroupStates groupStates;
  final BacklogRanking backlogs;
  final Inventories inventories;
  final Residency residency;
  final Eviction eviction;
  final TenantUnloader unloader;

  private final Shares shares;
  private final Disk disk;
  private final int loadStepRows;
  private final CommitPace pace;
  private final TailCache cache;
  private final DedupWindows dedup;
  private final Appends appends;
  private final Overload overload;
  private final PopDiscovery discovery = new PopDiscovery();
  private final PopMatch match;
  private final Acknowledgements acks;
  private final AckByCount streamAcks;
  private final TenantShares answers;
  private final SegmentPacker packer =
      new SegmentPacker(Runtime.getRuntime().availableProcessors());
  private final EngineCounters counters;
  private final Consumer<Runnable> answering;
  private final Consumer<Runnable> later;
  private final ArrayDeque<Work> repeated = new ArrayDeque<>();
  private final List<Work> gathered = new ArrayList<>();

  /** Index of the gathered work that is being processed; the list's size once all are done. */
  private int turn;

  /** The works that wait for a read or for room, so that the end of the term can refuse them. */
  private final Set<Work> held = new LinkedHashSet<>();

  /** The checkpoints that the last term has left to write. A load reads a partition's row alone. */
  private final SequencedMap<Long, Contents> rolledForward = new LinkedHashMap<>();

  private long nextCheckpointNanos;
  private volatile boolean stopping;
  volatile long cacheBytes;
  volatile long partitionCount;

  Writer(
      Term term,
      Storage storage,
      Journal journal,
      HighestIds ids,
      StoredTime time,
      EngineConfig config) {
    this.journal = journal;
    shares = config.shares();
    var host = config.host();

    counters = term.counters;
    tenants = term.tenants;
    ledger = new Ledger(shares.heap.ledgerBytes(), id -> tenants.limits(id).capsPartitions());
    disk = term.disk;
    loadStepRows = host.loadStepRows();
    answers = shares.answers;
    answering = config.answering();
    later = term::later;
    clock = new WriterClock(term.clock, time);
    pace = new CommitPace(config.pace(), clock.nanoTime());
    inbox = new Inbox(term.clock, counters.works, tenant -> admits(tenant, shares));
    stage = new JournalStage(journal, host, inbox::commitEnded, this::committed);
    cursorWrites = new CursorWrites(tenants, host.loggedCursorsMin());
    commit = new OpenCommit(term::later, new IdMint(host.randomSeed()), cursorWrites);
    encryption = new Encryption(config.cipher());
    history = new QueueMinutes(clock, commit, counters, term.sampler);
    var touched = new LinkedHashSet<GroupPops>();
    Function<Group, Group.Consumers> consumers = group -> new GroupPops(group, touched, discovery);
    var former = new FormerIds(clock, ledger);
    directory =
        new QueueDirectory(
            queues, ids, tenants, ledger, former, commit, history, counters.tenants, consumers);
    var tailBudget = shares.budget(Part.TAIL_CACHE, config.tailCacheBytes());
    cache = new TailCache(config.tailCacheBytes(), tailBudget, shares.pushHolds.unread::waiting);
    reader = newReader(term, storage, config, counters);

    var dedupBudget = shares.budget(Part.DEDUP, config.dedupBytes());
    dedup = new DedupWindows(commit, reader, dedupBudget);
    var entryBudget = shares.budget(Part.ENTRY_CACHE, config.entryCacheBytes());
    entries =
        new Entries(
            term.epoch, time.versionLead(), commit, clock, new EntryCache(reader, entryBudget));
    inventories = new Inventories(directory, tenants, entries);
    var quota = new StorageQuota(commit, tenants, inventories::bytesOf);
    appends = new Appends(clock, commit, encryption, directory, dedup, history, disk, quota);
    var load = new CellLoad(host.newCpuGauge(), counters.works);
    overload = new Overload(term.clock, clock, shares.pushHolds, load, answering, config.pace());

    var deadLetters = new DeadLetterFiling(commit, encryption, directory, reader, history, appends);
    var errors = new RecentErrors(commit, history);
    ended = new EndedLeases(clock, shares.budget(Part.ENDED_LEASES));
    leases = new Leases(clock, ledger, reader, history, deadLetters, ended);
    LongSupplier openBytes = () -> shares.heap.openMessageBytes(ledger.openMessageBytes());
    budget = new OpenBudget(clock, commit, disk::refuses, openBytes);
    var timeouts = new MessageTimeouts(clock, commit, reader, leases, history, deadLetters);
    cursors = new Cursors(commit, reader, budget, leases, timeouts);
    parked = new ParkedPops(clock, commit, reader, discovery, answers, history, counters);
    var offers = new Offers(cursors, reader, leases, budget, timeouts);
    var server =
        new PopServer(commit, reader, offers, parked, answers, history, counters, overload);
    int holdMs = config.pace().pollHoldMs();
    match = new PopMatch(touched, holdMs, clock, directory, cursors, discovery, parked, server);
    acks = newAcknowledgements(errors, deadLetters);
    streamAcks = new AckByCount(directory, leases, history);

    int cleanupDays = config.retention().partitionCleanupDays();
    retention = new RetentionSchedule(commit, directory, history, dedup.budget, cleanupDays);
    queueAdmin = new QueueAdmin(directory, encryption, cursors, discovery, retention);
    groupAdmin = new GroupAdmin(directory, cursors, parked, errors, deadLetters, retention);
    sqsQueues = new SqsQueues(commit, directory, entries, queueAdmin);
    groupStates = new GroupStates(clock, commit, directory, cursors, discovery, errors);
    backlogs = new BacklogRanking(commit, directory, tenants, groupStates);
    unloader = newUnloader();
    residency = newResidency(() -> newReader(term, storage, config, new EngineCounters()));
    eviction = new Eviction(clock, commit, tenants, ledger, unloader, residency);
  }

  Requeue newRequeue(Consumer<Boolean> then) {
    return new Requeue(commit, reader, appends, groupAdmin.deadLetters(), then);
  }

  private Acknowledgements newAcknowledgements(RecentErrors errors, DeadLetterFiling deadLetters) {
    return new Acknowledgements(
        commit, directory, cursors, reader, leases, ended, history, errors, deadLetters, answers);
  }

  private ColdReader newReader(
      Term term, Storage storage, EngineConfig config, EngineCounters counted) {
    Callable<Storage.Reader> opener = () -> storage.reader(term.epoch);
    var executor = config.host().newReadExecutor();
    return new ColdReader(opener, executor, term::readFailed, term::later, cache, counted, shares);
  }

  private TenantUnloader newUnloader() {
    return new TenantUnloader(
        inbox,
        commit,
        directory,
        reader,
        cache,
        dedup.budget,
        ended,
        retention,
        backlogs,
        this::isWaitedFor);
  }

  /**
   * Loads have readers of their own: they hold up no cold read, and no metric counts them as one.
   */
  private Residency newResidency(Supplier<ColdReader> newReader) {
    Function<TenantRows, TenantLoader> build =
        rows -> new TenantLoader(directory, cursors, retention, clock, rows);
    return new Residency(clock, commit, inbox, tenants, newReader, ledger::use, build, unloader);
  }

  private boolean admits(UUID tenant, Shares shares) {
    shares.pace.active(tenant);
    return residency.request(tenant);
  }

  private boolean isWaitedFor(UUID tenant) {
    return discovery.hasWaiting(tenant)
        || Stream.concat(held.stream(), repeated.stream())
            .anyMatch(work -> work.tenant.equals(tenant));
  }

  /** Reads what a term needs of all tenants, before the writer starts; loads no queue. */
  void load(Snapshot snapshot) throws SQLException {
    residency.begin(snapshot);
    snapshot.rolledForward(rolledForward::put);
    cursorWrites.load(snapshot);
    nextCheckpointNanos = clock.nanoTime();

    entries.load(snapshot);

    tenants.load(snapshot);
  }

  /** Runs passes until {@link #stop}. An exception ends the term; see {@link #unfinished()}. */
  void run() throws SQLException, InterruptedException {
    while (step(true)) {
      // Until the writer has stopped.
    }
  }

  /**
   * Runs one pass on the caller's thread, or after {@link #stop} the last commit; false once the
   * writer has stopped. With {@code waits} it waits for the pace, and for work or an alarm.
   */
  boolean step(boolean waits) throws SQLException, InterruptedException {
    boolean goesOn = false;
    try {
      if (stopping) {
        stopInOrder();
      } else if (rollsForward()) {
        writeRolledForward();
        goesOn = true;
      } else {
        gather(waits);
        pass();
        if (eviction.review(ledger.takeLack())) {
          flush();
        }
        residency.loadNext(stage::whenDurable);
        goesOn = true;
      }
      return goesOn;
    } catch (RuntimeException e) {
      // The works of the commit under way are answered by its outcome.
      stage.await();
      throw e;
    } finally {
      if (!goesOn) {
        appendWatch.wakeAll();
        stage.close();
        packer.close();
      }
    }
  }

  /** Whether what the last term has left behind its checkpoint is still to be written. */
  boolean rollsForward() {
    return !rolledForward.isEmpty() || cursorWrites.isRestoring();
  }

  private void writeRolledForward() throws SQLException {
    long now = clock.nanoTime();
    clock.stamp(commit, now);
    for (int i = 0; i < CHECKPOINT_ROWS_MAX && !rolledForward.isEmpty(); i++) {
      var row = rolledForward.pollFirstEntry();
      commit.rows().contents(row.getKey(), row.getValue());
    }
    cursorWrites.restore(commit.rows(), CHECKPOINT_ROWS_MAX);
    if (rolledForward.isEmpty()) {
      commit.rows().checkpointMicros = commit.nowMicros() + 1;
    }
    flush(now, false);
  }

  /** The first work to repeat whose tenant passes a test; null for none. */
  private Work nextRepeated(Predicate<UUID> isServed) {
    return repeated.isEmpty()
        ? null
        : repeated.stream().filter(work -> isServed.test(work.tenant)).findFirst().orElse(null);
  }

  private void gather(boolean waits) throws SQLException, InterruptedException {
    if (waits && stage.pending() != null) {
      inbox.awaitEnough(stage.pending().answers().size(), stage::isWritten);
    }
    if (stage.isWritten()) {
      stage.await();
    }
    var again = nextRepeated(residency::request);
    if (again != null) {
      repeated.remove(again);
      gathered.add(again);
    } else if (waits && stage.pending() == null) {
      inbox.pause(pace);
      inbox.gather(gathered, untilAlarmNanos(), COMMIT_WORKS_MAX, COMMIT_BYTES_MAX);
    } else {
      inbox.gather(gathered, 0, COMMIT_WORKS_MAX, COMMIT_BYTES_MAX);
    }
  }

  /** How long the writer has nothing to do, unless work arrives; between two steps. */
  long idleNanos() {
    return !rollsForward()
            && nextRepeated(tenant -> !residency.isAwaited(tenant)) == null
            && inbox.isEmpty()
            && !stage.isWritten()
        ? untilAlarmNanos()
        : 0;
  }

  private long untilAlarmNanos() {
    long now = clock.nanoTime();
    return residency.hasNews() ? 0 : clock.untilAlarmNanos(now, untilCheckpointNanos(now));
  }

  /**
   * The works of the pass in which the writer failed, and the failed commit, which may be that of
   * the pass before.
   *
   * @param works that were gathered
   * @param turn which of them was being processed for that commit; their number for none
   * @param answers the works that the commit was to carry
   * @param dropped the works that were gathered or decided after the failed commit was sent
   */
  record Unfinished(
      List<Work> works, int turn, List<Work> answers, Commit commit, List<Work> dropped) {}

  /** The failed pass; call this after the writer's loop has ended. */
  Unfinished unfinished() {
    var works = List.copyOf(gathered);
    var decided = List.copyOf(commit.answers);
    var failed = stage.pending();
    if (failed == null) {
      return new Unfinished(works, turn, decided, commit.rows(), List.of());
    }
    if (!stage.isOverlapping()) {
      return new Unfinished(works, turn, failed.answers(), failed.rows(), List.of());
    }
    var dropped = new LinkedHashSet<>(decided);
    dropped.addAll(works.subList(Math.min(turn, works.size()), works.size()));
    return new Unfinished(
        works, works.size(), failed.answers(), failed.rows(), List.copyOf(dropped));
  }

  /** One pass of the loop: decides the gathered works, and sends their commit. */
  private void pass() throws SQLException {
    long now = clock.nanoTime();
    clock.stamp(commit, now);
    for (turn = 0; turn < gathered.size(); turn++) {
      process(gathered.get(turn));
    }
    residency.build(loadStepRows);
    clock.runDueAlarms(now);
    sealSegments();
    match.run(now);
    // A repeated work must meet a further refusal alone.
    flush(now, gathered.size() != 1 || gathered.getFirst().strikes == 0);
    gathered.clear();
  }

  private void process(Work work) throws SQLException {
    var refusal = tenants.moveRefusal(work.tenant);
    refusal = refusal == null ? residency.refusal(work.tenant) : refusal;
    if (refusal != null || work.lacksRoom(disk)) {
      dedup.release(work);
      work.refuse(refusal != null ? refusal : EngineUnavailableException.diskFull());
      return;
    }
    try {
      if (work instanceof PopWork pop) {
        if (pop.request.leaseId() != null) {
          leases.releaseRepeated(pop.request);
        }
        match.arrive(pop);
      } else {
        decide((WriterWork<?>) work);
      }
      if (tenants.state(work.tenant) == Tenant.State.LOADED) {
        tenants.storeLimits(work.tenant, commit.rows());
      }
    } catch (EngineUnavailableException e) {
      if (!e.isForMemory()) {
        throw e;
      }
      lacksMemory(work, e);
    }
  }

  /**
   * Holds a work that the ledger has no room for until the next pass, before which silent tenants
   * are unloaded. The work is refused once no further tenant can leave.
   */
  private void lacksMemory(Work work, EngineUnavailableException why) throws SQLException {
    if (work.lackedAtStep != eviction.steps()) {
      work.lackedAtStep = eviction.steps();
      held.add(work);
      later.accept(() -> processHeld(work));
      return;
    }
    counters.memoryRefusals.increment();
    if (work.settleForLess()) {
      process(work);
    } else {
      dedup.release(work);
      work.refuse(why);
    }
  }

  private void decide(WriterWork<?> work) throws SQLException {
    work.begin(this);
    try {
      dispatch(work);
    } catch (OptionRefusedException e) {
      // A refused option has changed nothing, so only this request fails and the term goes on.
      work.future.completeExceptionally(e);
      return;
    }
    if (work.isWaiting()) {
      held.add(work);
    }
  }

  /** Hands a work the parts that it uses. */
  private void dispatch(WriterWork<?> work) throws SQLException {
    switch (work) {
      case PushWork push -> push.process(appends, directory, reader);
      case AckWork ack -> ack.process(acks, directory.formerIds);
      case SqsSendWork send -> send.process(appends, directory, entries, commit.nowMicros());
      case HandleWork byHandles -> byHandles.process(directory, history);
      case WriterTask<?> task -> task.process(this);
      case TransactionWork transaction -> {
        var context =
            new RiderContext(
                work, commit, encryption, directory, entries, appends, streamAcks, tenants);
        transaction.process(context, appends, directory, acks, history, answers);
      }
      case PopRepeat repeat -> repeat.process(commit, leases, reader, answers);
      case SqsMoveWork move -> move.process(appends, directory);
      case ReplayWork replay -> replay.process(appends, directory, commit);
      case DeferredSweep sweep -> sweep.process(directory, cursors);
      default -> throw new IllegalArgumentException("no room takes a " + work.getClass());
    }
  }

  /** Returns once all that was decided is durable, and its works are answered. */
  void flush() throws SQLException {
    flush(clock.nanoTime(), false);
  }

  /**
   * Closes the open commit, and sends it once the commit before is durable.
   *
   * @param overlaps whether this may return while the commit is being written
   */
  private void flush(long nanoTime, boolean overlaps) throws SQLException {
    sealSegments();
    boolean checkpoints = !rollsForward() && untilCheckpointNanos(nanoTime) == 0;
    // The log takes new pages, and an update of a cursor's row does not.
    boolean mayLog = !checkpoints && !stopping && disk.marksPassed() == 0;
    long logStamp = mayLog ? commit.nowMicros() : 0;
    cursorWrites.close(commit.rows(), logStamp, retention::completed);
    if (checkpoints) {
      addCheckpoint(nanoTime);
    }
    commit.closeContents();
    stage.await();
    var carried = List.copyOf(commit.answers);
    commit.answers.clear();
    var rows = commit.rows();
    if (!rows.isEmpty()) {
      clock.addRow(rows);
      stage.send(new Closed(rows, carried, commit.messagesAppended), overlaps);
      if (!stage.isOverlapping()) {
        stage.await();
      }
      commit.begin();
      // Later appends of this pass go to a new segment, which needs a later time.
      clock.stamp(commit, clock.nanoTime());
    }
    try {
      followCommit(rows);
    } finally {
      if (!carried.isEmpty()) {
        stage.whenDurable(() -> answering.accept(() -> carried.forEach(Work::answer)));
      }
    }
  }

  /** Does what is due between two commits; what others would see of it waits for the first. */
  private void followCommit(Commit rows) {
    cacheBytes = cache.bytes();
    partitionCount = directory.partitionCount();
    shares.ledgerHolds(ledger.use().used());
    dedup.budget.trim();
    entries.closed(stage::whenDurable);
    reader.start(stage::whenDurable);
    if (rows.leavesRows()) {
      stage.whenDurable(() -> queues.rowsLeft.set(true));
    }
    inbox.expedite(commit.behind, clock.nanoTime());
    commit.behind.clear();
  }

  private void committed(Written written) {
    var closed = written.commit();
    long start = written.startNanos();
    long end = written.endNanos();
    pace.committed(start, end, written.cpuNanos(), closed.answers().size(), closed.messages());
    counters.committed(end - start, closed.messages());
    counters.works.committed(closed.answers());
  }

  private void sealSegments() {
    var opened = commit.opened;
    if (opened.isEmpty()) {
      return;
    }
    var segments = new Segment[opened.size()];
    Arrays.setAll(segments, i -> opened.get(i).open.seal(commit.nowMicros()));
    var packed = packer.pack(segments);
    for (int i = 0; i < segments.length; i++) {
      addSealed(opened.get(i), segments[i], packed[i]);
    }
    opened.clear();
  }

  private void addSealed(Partition partition, Segment segment, SegmentCodec.Packed packed) {
    var open = partition.open;
    partition.open = null;
    long createdAt = segment.createdAtMicros();
    commit
        .rows()
        .segment(
            new SegmentRow(
                partition.id,
                segment.base(),
                segment.count(),
                packed.codec(),
                slots.slot(partition.queue.segmentRing),
                createdAt,
                packed.bytes()));
    var keys = open.keyBytes();
    if (keys != null) {
      short slot = slots.slot(partition.queue.hashRing);
      commit.rows().hashes.add(new HashRow(partition.id, segment.base(), slot, createdAt, keys));
    }
    cache.add(partition, segment);
    partition.sealed(createdAt, packed.bytes().length);
    commit.checkpointDue(partition);
    retention.watch(partition);
    overload.appended(partition.queue, segment);
    cursors.appended(partition, segment.base() == 0);
    discovery.mark(partition.queue);
    appendWatch.appended(partition);
  }

  private void addCheckpoint(long nanoTime) {
    if (commit.checkpoint(stopping ? CHECKPOINT_ROWS_MAX : CHECKPOINT_STEP_ROWS)) {
      commit.rows().checkpointMicros = commit.nowMicros() + 1;
      nextCheckpointNanos = nanoTime + CHECKPOINT_INTERVAL_NANOS;
    }
  }

  private long untilCheckpointNanos(long nanoTime) {
    if (cursorWrites.isLogFull()) {
      return 0;
    }
    return commit.isCheckpointDue()
        ? Math.clamp(nextCheckpointNanos - nanoTime, 0, WAIT_NANOS_MAX)
        : WAIT_NANOS_MAX;
  }

  /**
   * Deletes a queue, and removes it from every cache, schedule and index; false without such a
   * queue.
   */
  boolean deleteQueue(UUID tenant, String name) throws SQLException {
    var queue = directory.find(tenant, name);
    if (queue == null) {
      return false;
    }
    // What was decided before is committed first; the deletion is a commit of its own.
    flush();
    queue.groups.values().forEach(parked::endEmpty);
    unloader.forget(Set.of(queue));
    commit.drop(queue);
    appendWatch.drop(queue);
    directory.remove(queue);
    flush();
    return true;
  }

  /**
   * Refuses a moving tenant's work from here on, and commits all that memory knows of the tenant.
   */
  void shut(UUID tenant, boolean gone) throws SQLException {
    tenants.shut(tenant, gone);
    appendWatch.wakeAll(tenant);
    history.flush();
    leases.writeAll();
    flush();
    commit.checkpointCursors(tenant);
    flush();
    for (var pop : parkedPops()) {
      if (pop.tenant.equals(tenant)) {
        parked.leave(pop);
        pop.refuse(EngineUnavailableException.moving(gone));
      }
    }
  }

  /**
   * Takes a tenant whose works are refused out of memory, with its summary, so that it is next
   * loaded from whatever its rows are then. False while something of the tenant is under way.
   */
  boolean unload(UUID tenant) throws SQLException {
    leases.writeAll();
    flush();
    if (residency.isInTransit(tenant) || unloader.isAtWork(tenant)) {
      return false;
    }
    unloader.unload(List.of(tenant));
    residency.leave(tenant, TenantSummary.UNKNOWN);
    commit.rows().summariesGone.add(tenant);
    flush();
    return true;
  }

  /** Deletes the queues of an absent tenant by their rows; false while it is in transit. */
  boolean deleteStoredQueues(UUID tenant) throws SQLException {
    if (residency.isInTransit(tenant)) {
      return false;
    }
    commit.change(QueueCalls.SQL, "absent/delete_queues", tenant);
    commit.rows().summariesGone.add(tenant);
    flush();
    residency.leave(tenant, null);
    queues.rowsLeft.set(true);
    return true;
  }

  List<PopWork> parkedPops() {
    return parked.all(directory.groups());
  }

  private void stopInOrder() throws SQLException {
    long now = clock.nanoTime();
    history.flush();
    parked.endEmpty(parkedPops());
    leases.writeAll();
    nextCheckpointNanos = now;
    clock.stamp(commit, now);
    flush(now, false);
  }

  /** Ends the loop after its pass, with a last commit and an answer to each parked pop. */
  void stop() {
    stopping = true;
    inbox.wake();
  }

  @Override
  public void finished(WriterWork<?> work) {
    if (!held.isEmpty()) {
      held.remove(work);
    }
    dedup.release(work);
    commit.answer(work);
  }

  @Override
  public void abandon(WriterWork<?> work) {
    held.remove(work);
    dedup.release(work);
  }

  @Override
  public void resume(WriterWork<?> work) {
    processHeld(work);
  }

  private void processHeld(Work work) {
    held.remove(work);
    try {
      process(work);
    } catch (SQLException e) {
      throw new IllegalStateException("a work that has waited has flushed", e);
    }
  }

  /**
   * Closes reader and inbox after the thread has ended, and returns every work that still waits.
   */
  List<Work> close() {
    reader.close();
    residency.close();
    overload.end();
    var waiting = new ArrayList<Work>(repeated);
    waiting.addAll(held);
    for (var pop : parkedPops()) {
      parked.leave(pop);
      waiting.add(pop);
    }
    waiting.addAll(inbox.close());
    return waiting;
  }

  /** Queues an earlier term's work for a commit of its own; call before the thread starts. */
  void repeat(Work work) {
    repeated.add(work);
  }
}
