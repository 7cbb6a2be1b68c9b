package dev.queencell.broker.writer;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.share.HeapPlan.Part;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Rows.HighestIds;
import dev.queencell.broker.storage.journal.Journal;
import dev.queencell.broker.storage.journal.ScratchStorage;
import dev.queencell.broker.storage.journal.Snapshot;
import dev.queencell.broker.storage.journal.Snapshot.StoredTime;
import dev.queencell.broker.storage.journal.Storage;
import dev.queencell.broker.writer.ack.AckCommand;
import dev.queencell.broker.writer.ack.Acknowledgements;
import dev.queencell.broker.writer.ack.RecentErrors;
import dev.queencell.broker.writer.admin.BacklogRanking;
import dev.queencell.broker.writer.admin.BacklogSamples;
import dev.queencell.broker.writer.admin.GroupAdmin;
import dev.queencell.broker.writer.admin.GroupStates;
import dev.queencell.broker.writer.admin.Inventories;
import dev.queencell.broker.writer.admin.QueueAdmin;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.commit.BetweenCommits;
import dev.queencell.broker.writer.commit.Checkpoints;
import dev.queencell.broker.writer.commit.Committer;
import dev.queencell.broker.writer.commit.JournalStage;
import dev.queencell.broker.writer.commit.SegmentSealer;
import dev.queencell.broker.writer.dedup.DedupWindows;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.delivery.Handover;
import dev.queencell.broker.writer.delivery.Leases;
import dev.queencell.broker.writer.delivery.ModeChanges;
import dev.queencell.broker.writer.delivery.Subscriptions;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.entries.EntryCache;
import dev.queencell.broker.writer.entries.TimerDestinations;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.inbox.CommitPace;
import dev.queencell.broker.writer.inbox.Inbox;
import dev.queencell.broker.writer.inbox.WaitingCommands;
import dev.queencell.broker.writer.jobs.DeferredSweep;
import dev.queencell.broker.writer.jobs.HandleCommand;
import dev.queencell.broker.writer.jobs.JobDelivery;
import dev.queencell.broker.writer.jobs.JobHandover;
import dev.queencell.broker.writer.jobs.MessageTimeouts;
import dev.queencell.broker.writer.jobs.OpenBudget;
import dev.queencell.broker.writer.jobs.PopRepeat;
import dev.queencell.broker.writer.paging.DelayWalks;
import dev.queencell.broker.writer.paging.IdlePartitions;
import dev.queencell.broker.writer.paging.Lap;
import dev.queencell.broker.writer.paging.Lookups;
import dev.queencell.broker.writer.paging.PageIn;
import dev.queencell.broker.writer.paging.PageOut;
import dev.queencell.broker.writer.paging.PagedQueue;
import dev.queencell.broker.writer.paging.PagedQueues;
import dev.queencell.broker.writer.paging.Pager;
import dev.queencell.broker.writer.paging.Walks;
import dev.queencell.broker.writer.pop.DiscoveryPops;
import dev.queencell.broker.writer.pop.GroupPops;
import dev.queencell.broker.writer.pop.ParkedPops;
import dev.queencell.broker.writer.pop.PopArrival;
import dev.queencell.broker.writer.pop.PopCommand;
import dev.queencell.broker.writer.pop.PopMatch;
import dev.queencell.broker.writer.pop.PopServer;
import dev.queencell.broker.writer.push.AppendWatch;
import dev.queencell.broker.writer.push.Appends;
import dev.queencell.broker.writer.push.CapCheck;
import dev.queencell.broker.writer.push.CellLoad;
import dev.queencell.broker.writer.push.Overload;
import dev.queencell.broker.writer.push.PushCommand;
import dev.queencell.broker.writer.push.ReplayCommand;
import dev.queencell.broker.writer.push.SegmentPacker;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.CursorWrites;
import dev.queencell.broker.writer.queue.Encryption;
import dev.queencell.broker.writer.queue.EngineCounters;
import dev.queencell.broker.writer.queue.FormerIds;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.ProcessSampler;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueIndex;
import dev.queencell.broker.writer.queue.QueueMinutes;
import dev.queencell.broker.writer.queue.StorageQuota;
import dev.queencell.broker.writer.queue.TailCache;
import dev.queencell.broker.writer.residency.Eviction;
import dev.queencell.broker.writer.residency.LoadAdmission;
import dev.queencell.broker.writer.residency.Removals;
import dev.queencell.broker.writer.residency.Residency;
import dev.queencell.broker.writer.residency.TenantLoader;
import dev.queencell.broker.writer.residency.TenantRows;
import dev.queencell.broker.writer.residency.TenantUnloader;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import dev.queencell.broker.writer.retention.TableSlots;
import dev.queencell.broker.writer.span.AckByCount;
import dev.queencell.broker.writer.span.EndedLeases;
import dev.queencell.broker.writer.span.SpanDelivery;
import dev.queencell.broker.writer.span.SpanLeases;
import dev.queencell.broker.writer.span.StreamClaims;
import dev.queencell.broker.writer.sqs.SqsMoveCommand;
import dev.queencell.broker.writer.sqs.SqsQueues;
import dev.queencell.broker.writer.sqs.SqsSendCommand;
import dev.queencell.broker.writer.targets.DueTargets;
import dev.queencell.broker.writer.targets.TargetAdmin;
import dev.queencell.broker.writer.targets.TargetOutcomes;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.broker.writer.transaction.TransactionCommand;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Creates and wires all components of the writer, anew for each {@link Term}. A component gets the
 * parts that it uses through its constructor, and a command gets them from {@link #handle}. The
 * fields are for the {@link Writer}'s loop, {@link WriterTask}s, and the classes that run or call a
 * term; no component depends on this class.
 *
 * <p>The parts are created from top to bottom. One that needs a later part gets a function, which
 * names that part as {@code this.part}.
 */
public final class WriterParts {
  private final Term term;
  private final EngineConfig config;
  private final Host host;
  private final Storage storage;
  private final HighestIds ids; // the highest stored ids, after which new ones are given
  private final StoredTime time; // the stored clock, from which this term's time continues
  final Journal journal; // the session that writes commits
  final Shares shares; // the heap budgets and permits that tenants share
  final EngineCounters counters;
  final Disk disk;
  public final Tenants tenants;

  WriterParts(Term term, Storage storage, Journal journal, HighestIds ids, StoredTime time) {
    this.term = term;
    this.storage = storage;
    this.journal = journal;
    this.ids = ids;
    this.time = time;
    config = term.config;
    host = term.config.host();
    shares = term.config.shares();
    counters = term.counters;
    disk = term.disk;
    tenants = term.tenants;
    // The initializers of the parts below run in this call, and need the fields above.
    super();
  }

  // The loop: its time, its commands, the open commit, and the stage that writes closed ones.
  final int loadStepRows = host.loadStepRows(); // rows of loading tenants that one pass builds
  public final WriterClock clock = new WriterClock(term.clock, time);
  final CommitPace pace = new CommitPace(config.pace(), clock.nanoTime());
  final JournalStage stage =
      new JournalStage(
          journal,
          host,
          () -> this.inbox.commitEnded(), // wakes the writer
          written -> written.reportTo(pace, this.counters));
  public final Inbox inbox =
      new Inbox(term.clock, counters.commands, this::beginTurn, stage.hasThread());
  final WaitingCommands waiting = new WaitingCommands();
  final CursorWrites cursorWrites =
      new CursorWrites(tenants, host.loggedCursorsMin(), counters.cursorFaults);
  public final OpenCommit commit =
      new OpenCommit(term::later, new IdMint(host.randomSeed()), cursorWrites, disk);

  // Queues, and what is read for them. Other threads may use the index, but not the directory.
  final MemoryAccounting accounting =
      new MemoryAccounting(
          shares.heap.ledgerBytes(), id -> this.tenants.limits(id).capsPartitions());
  private final PagedQueues paged = new PagedQueues(host.pagingSizes());
  public final QueueIndex queues = new QueueIndex();
  public final QueueMinutes history = // each queue's counts by minute
      new QueueMinutes(clock, commit, counters, new ProcessSampler(term.clock, term::sessions));
  public final QueueDirectory directory = newDirectory();
  public final GrowthLimits growth = new GrowthLimits(directory, tenants, accounting);
  final TailCache cache = newCache(config.tailCacheBytes()); // recent segments
  public final ColdReader reader = newReader(counters); // reads what is not cached
  public final Entries entries =
      new Entries(
          term.epoch,
          time.versionLead(), // how far the entries' versions are ahead of the clock
          commit,
          clock,
          new EntryCache(reader, shares.budget(Part.ENTRY_CACHE, config.entryCacheBytes())),
          new TimerDestinations(reader, clock));
  public final Inventories inventories = new Inventories(directory, tenants, entries);

  // Pushes. CapCheck applies a plan's caps; AppendWatch wakes long-polling fetches.
  public final Encryption encryption = new Encryption(config.cipher());
  final DedupWindows dedup =
      new DedupWindows(commit, reader, shares.budget(Part.DEDUP, config.dedupBytes()));
  public final Appends appends =
      new Appends(
          clock,
          commit,
          encryption,
          directory,
          dedup,
          history,
          disk,
          newQuota(),
          queue -> this.modes.chooseJobs(queue));
  public final CapCheck capCheck = new CapCheck(directory, growth, entries);
  public final AppendWatch appendWatch = new AppendWatch();
  private final CellLoad cellLoad =
      new CellLoad(host.newCpuGauge(), () -> this.counters.commands.read(CommandKind.PUSH));
  final Overload overload = // slows the producers of a queue whose consumers fall behind
      new Overload(
          term.clock, clock, shares.pushHolds, cellLoad, config.responding(), config.pace());

  // Delivery: under one lease on a range of messages ("span"), or on each message ("jobs").
  public final DueTargets dueTargets = new DueTargets(clock, tenants, directory, this::beginTurn);
  public final TargetOutcomes targetOutcomes =
      new TargetOutcomes(commit, directory, dueTargets, config.targetBackoff());
  private final DeadLetterFiling deadLetters =
      new DeadLetterFiling(commit, encryption, directory, growth, reader, history, appends);
  public final RecentErrors errors = new RecentErrors(commit, history);
  final EndedLeases ended = new EndedLeases(clock, shares.budget(Part.ENDED_LEASES));
  public final Leases leases = new Leases(clock, accounting, reader);
  private final SpanLeases spanLeases =
      new SpanLeases(clock, leases, reader, history, deadLetters, ended);
  final OpenBudget budget = newOpenBudget(); // bounds the leased, retrying and delayed messages
  private final MessageTimeouts timeouts =
      new MessageTimeouts(clock, commit, reader, leases, history, deadLetters);
  public final Cursors cursors = newCursors();
  public final Handover handover =
      new JobHandover(commit, reader, budget, clock, cursors, appends, deadLetters);
  final Subscriptions subscriptions = new Subscriptions(commit, reader, cursors, handover);
  private final ModeChanges modes = new ModeChanges(directory, cursors);
  final Acknowledgements acks = new Acknowledgements(directory, cursors, reader, history);
  final AckByCount streamAcks = new AckByCount(directory, spanLeases, history);
  private final StreamClaims claims = new StreamClaims(directory, spanLeases);

  // Pops arrive, park, are matched with ready partitions, and are served. Discovery spans queues.
  final DiscoveryPops discovery = new DiscoveryPops(clock, directory, growth, subscriptions, modes);
  public final ParkedPops parked =
      new ParkedPops(
          clock, commit, reader, directory, discovery, shares.responses, history, counters);
  private final PopArrival arrival =
      new PopArrival(
          directory,
          growth,
          subscriptions,
          modes,
          appends.quota(),
          disk,
          discovery,
          parked,
          dueTargets);
  private final PopServer server =
      new PopServer(
          commit,
          reader,
          cursors,
          parked,
          shares.responses,
          history,
          counters,
          overload,
          dueTargets);
  private final Set<GroupPops> markedGroups = new LinkedHashSet<>(); // groups for the next match
  private final long pollHoldNanos = config.pace().pollHoldMs() * 1_000_000L;
  final PopMatch match =
      new PopMatch(markedGroups, pollHoldNanos, clock, cursors, discovery, parked, server);

  // Management: retention, changes of queues and groups, and the figures for views and metrics.
  public final RetentionSchedule retention =
      new RetentionSchedule(
          commit, directory, history, dedup.budget, config.retention().partitionCleanupDays());
  public final QueueAdmin queueAdmin =
      new QueueAdmin(commit, directory, growth, encryption, cursors, modes, discovery, retention);
  public final GroupAdmin groupAdmin =
      new GroupAdmin(
          directory,
          growth,
          cursors,
          subscriptions,
          handover,
          parked,
          errors,
          deadLetters,
          retention);
  public final TargetAdmin targetAdmin =
      new TargetAdmin(
          commit,
          directory,
          growth,
          config.cipher(),
          subscriptions,
          modes,
          parked,
          queueAdmin,
          dueTargets);
  public final SqsQueues sqsQueues = new SqsQueues(commit, directory, growth, entries, queueAdmin);
  public final GroupStates groupStates =
      new GroupStates(clock, commit, directory, cursors, discovery, errors);
  public final BacklogRanking backlogs =
      new BacklogRanking(commit, directory, tenants, groupStates);
  public final BacklogSamples backlogSamples = new BacklogSamples(commit, directory, tenants);

  // What is in memory: paging moves single partitions, residency and eviction whole tenants.
  private final PageIn pageIn = new PageIn(commit, paged, directory, cursors, retention, reader);
  final Lookups lookups = new Lookups(directory, reader, pageIn);
  final Pager pager = newPager();
  final TenantUnloader unloader =
      new TenantUnloader(
          inbox,
          commit,
          directory,
          accounting,
          reader,
          cache,
          dedup.budget,
          parked,
          retention,
          backlogs,
          dueTargets,
          pager::wakeMicros,
          tenant -> discovery.hasWaiting(tenant) || waiting.of(tenant).findAny().isPresent());
  public final Residency residency = newResidency();
  private final boolean unloadsAtOnce = host.unloadsAtOnce() || term.isScratch();
  final Eviction eviction =
      new Eviction(clock, commit, tenants, accounting, unloader, residency, unloadsAtOnce);

  // Commits, and the dispatcher, which takes each command to its handler.
  public final TableSlots slots = new TableSlots(); // the child tables that new rows go to
  final SegmentPacker packer = new SegmentPacker(Runtime.getRuntime().availableProcessors());
  final SegmentSealer sealer =
      new SegmentSealer(
          commit, packer, slots, cache, retention, overload, cursors, discovery, appendWatch);
  final Checkpoints checkpoints = new Checkpoints(clock, commit, cursorWrites, disk, retention);
  private final BetweenCommits between =
      new BetweenCommits(
          clock,
          commit,
          stage,
          cache,
          directory,
          accounting,
          shares,
          dedup.budget,
          entries,
          reader,
          queues,
          inbox);
  public final Committer committer =
      new Committer(clock, commit, sealer, checkpoints, stage, between, config.responding());
  public final Removals removals =
      new Removals(
          commit,
          committer,
          directory,
          queues,
          tenants,
          residency,
          unloader,
          leases,
          parked,
          history,
          appendWatch);
  final CommandDispatcher dispatcher =
      new CommandDispatcher(
          commit,
          tenants,
          residency,
          eviction,
          disk,
          counters,
          waiting,
          lookups::holds,
          dedup,
          this::handle);

  private QueueDirectory newDirectory() {
    var former = new FormerIds(clock, accounting);
    var features =
        new Queue.Features(
            queue -> new IdlePartitions(queue, commit, clock, paged),
            PagedQueue.NONE,
            group -> new Lap(group, cursors, directory),
            group -> new GroupPops(group, markedGroups, discovery, dueTargets));
    return new QueueDirectory(
        queues, ids, tenants, accounting, former, commit, history, counters.tenants, features);
  }

  private TailCache newCache(long bytes) {
    return new TailCache(
        bytes, shares.budget(Part.TAIL_CACHE, bytes), shares.pushHolds.unread::waiting);
  }

  private ColdReader newReader(EngineCounters counted) {
    Callable<Storage.Reader> opener = () -> storage.reader(term.epoch);
    var executor =
        storage instanceof ScratchStorage scratch
            ? scratch.newReadExecutor()
            : host.newReadExecutor();
    return new ColdReader(opener, executor, term::readFailed, term::later, cache, counted, shares);
  }

  private OpenBudget newOpenBudget() {
    LongSupplier openBytes = () -> shares.heap.openMessageBytes(accounting.openMessageBytes());
    var elsewhere = new OpenBudget.Elsewhere(paged::deferredBytes, paged::isCountingDeferred);
    return new OpenBudget(clock, commit, disk::refuses, elsewhere, openBytes);
  }

  private Cursors newCursors() {
    var span = new SpanDelivery(spanLeases, ended, reader, history, errors, deadLetters);
    var responses = shares.responses;
    var jobs =
        new JobDelivery(
            commit,
            reader,
            budget,
            leases,
            timeouts,
            responses,
            errors,
            deadLetters,
            targetOutcomes);
    return new Cursors(commit, reader, span, jobs);
  }

  private Pager newPager() {
    var pageOut = new PageOut(commit, paged, directory, retention, dedup.budget, cache);
    var walks = new Walks(commit, reader, cursors, retention, pageIn);
    var delays = new DelayWalks(commit, reader, budget::lacksStorageToDefer, pageIn);
    return new Pager(
        commit, paged, directory, tenants, retention, pageOut, lookups, walks, delays, waiting::of);
  }

  /** Loads have their own readers, so they neither delay cold reads nor count as such. */
  private Residency newResidency() {
    Supplier<ColdReader> readers = () -> newReader(new EngineCounters());
    Function<TenantRows, TenantLoader> build =
        rows -> new TenantLoader(directory, paged, cursors, subscriptions, retention, clock, rows);
    var fitting = new LoadAdmission(tenants, accounting);
    return new Residency(
        clock,
        commit,
        inbox,
        tenants,
        readers,
        fitting,
        build,
        unloader,
        backlogSamples,
        dueTargets);
  }

  private StorageQuota newQuota() {
    return new StorageQuota(commit, tenants, this::measureStorage, inventories::holdingsOf);
  }

  /** A tenant's stored bytes. Retention learns them too, and cleans up sooner near the quota. */
  private long measureStorage(UUID tenant) {
    long bytes = inventories.bytesOf(tenant);
    retention.measured(tenant, bytes, tenants.limits(tenant).get(PlanLimit.MAX_RETAINED_BYTES));
    return bytes;
  }

  private void handle(Command command) throws SQLException {
    switch (command) {
      case PushCommand push -> push.process(capCheck, appends, directory, growth, reader);
      case PopCommand pop -> {
        if (pop.request.lease().id() != null) {
          leases.releaseRepeated(pop.request); // If this pop is a retry, its response was lost.
        }
        arrival.arrive(pop);
      }
      case AckCommand ack -> ack.process(acks, directory.formerIds);
      case SqsSendCommand send ->
          send.process(appends, directory, growth, entries, commit.nowMicros());
      case HandleCommand byHandles -> byHandles.process(directory, history);
      case WriterTask<?> task -> task.process(this);
      case TransactionCommand transaction -> process(transaction);
      case PopRepeat repeat -> repeat.process(commit, leases, reader, shares.responses);
      case SqsMoveCommand move -> move.process(appends, directory, growth);
      case ReplayCommand replay -> replay.process(capCheck, appends, directory, growth, commit);
      case DeferredSweep sweep -> sweep.process(directory, cursors);
      default ->
          throw new IllegalArgumentException("no handler for the command " + command.getClass());
    }
  }

  private void process(TransactionCommand command) {
    var context =
        new ParticipantContext(
            commit,
            directory,
            tenants,
            growth,
            encryption,
            entries,
            appends,
            streamAcks,
            claims,
            command);
    command.process(
        context, entries, capCheck, appends, acks, shares.responses, directory, history);
  }

  /** Notes that a tenant is active; false if its commands must wait until it is loaded. */
  private boolean beginTurn(UUID tenant) {
    shares.pace.active(tenant); // Heavy tenants are throttled only while another is active.
    return residency.request(tenant);
  }

  /** Reads what a term needs of all tenants, before the writer starts; loads no queue. */
  void load(Snapshot snapshot) throws SQLException {
    residency.markAllUnloaded(snapshot);
    checkpoints.load(snapshot);
    cursorWrites.load(snapshot);
    entries.load(snapshot);
    tenants.load(snapshot);
  }

  List<PopCommand> parkedPops() {
    return parked.all(directory.groups());
  }
}
