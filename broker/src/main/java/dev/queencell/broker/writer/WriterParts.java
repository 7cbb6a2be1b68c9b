package dev.queencell.broker.writer;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.journal.Journal;
import dev.queencell.broker.journal.ScratchStorage;
import dev.queencell.broker.journal.Snapshot;
import dev.queencell.broker.journal.Snapshot.StoredTime;
import dev.queencell.broker.journal.Storage;
import dev.queencell.broker.share.HeapPlan.Part;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.store.Disk;
import dev.queencell.broker.store.Rows.HighestIds;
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
import dev.queencell.broker.writer.commit.MemoryGauges;
import dev.queencell.broker.writer.commit.SegmentSealer;
import dev.queencell.broker.writer.dedup.DedupWindows;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.delivery.Handover;
import dev.queencell.broker.writer.delivery.Leases;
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
import dev.queencell.broker.writer.pop.PopHooks;
import dev.queencell.broker.writer.pop.PopMatch;
import dev.queencell.broker.writer.pop.PopServer;
import dev.queencell.broker.writer.pop.PopsByName;
import dev.queencell.broker.writer.push.AppendWatch;
import dev.queencell.broker.writer.push.Appends;
import dev.queencell.broker.writer.push.CapCheck;
import dev.queencell.broker.writer.push.CellLoad;
import dev.queencell.broker.writer.push.Overload;
import dev.queencell.broker.writer.push.PushCommand;
import dev.queencell.broker.writer.push.ReplayCommand;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.CursorWrites;
import dev.queencell.broker.writer.queue.Encryption;
import dev.queencell.broker.writer.queue.EngineCounters;
import dev.queencell.broker.writer.queue.FormerIds;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueIndex;
import dev.queencell.broker.writer.queue.QueueMinutes;
import dev.queencell.broker.writer.queue.StorageQuota;
import dev.queencell.broker.writer.queue.TailCache;
import dev.queencell.broker.writer.residency.CommandAdmission;
import dev.queencell.broker.writer.residency.Eviction;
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
import dev.queencell.broker.writer.sqs.SqsMoveCommand;
import dev.queencell.broker.writer.sqs.SqsQueues;
import dev.queencell.broker.writer.sqs.SqsSendCommand;
import dev.queencell.broker.writer.targets.DueTargets;
import dev.queencell.broker.writer.targets.TargetAdmin;
import dev.queencell.broker.writer.targets.TargetOutcomes;
import dev.queencell.broker.writer.targets.TargetPops;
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
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Creates and wires all components of the writer, anew for each {@link Term}. A component gets the
 * parts that it uses through its constructor, and a command gets them from {@link #handle}. The
 * fields are for the {@link Writer}'s loop, {@link WriterTask}s, and the classes that run or call a
 * term; no component depends on this class.
 */
public final class WriterParts {

  final Journal journal;
  final JournalStage stage;
  public final Inbox inbox;
  public final WriterClock clock;
  public final OpenCommit commit;
  final CursorWrites cursorWrites;
  public final Encryption encryption;
  public final Tenants tenants;
  final MemoryAccounting accounting;
  public final QueueIndex queues = new QueueIndex();

  public final QueueMinutes history;
  public final QueueDirectory directory;
  public final GrowthLimits growth;
  public final CapCheck capCheck;
  public final ColdReader reader;
  public final Entries entries;
  public final AppendWatch appendWatch = new AppendWatch();
  public final TableSlots slots = new TableSlots();
  final EndedLeases ended;
  public final Leases leases;
  final OpenBudget budget;
  public final Cursors cursors;
  final Subscriptions subscriptions;
  public final Handover handover;
  public final ParkedPops parked;
  public final RetentionSchedule retention;
  public final QueueAdmin queueAdmin;
  public final GroupAdmin groupAdmin;
  public final DueTargets dueTargets;
  public final TargetOutcomes targetOutcomes;
  public final TargetAdmin targetAdmin;
  public final SqsQueues sqsQueues;
  public final GroupStates groupStates;
  public final BacklogRanking backlogs;
  public final BacklogSamples backlogSamples;
  public final Inventories inventories;
  public final Residency residency;
  final Eviction eviction;
  private final PagedQueues paged;
  final Lookups lookups;
  final Pager pager;
  final TenantUnloader unloader;
  final SegmentSealer sealer;
  final Checkpoints checkpoints;
  final MemoryGauges gauges;
  public final Committer committer;
  final CommandDispatcher dispatcher;
  final WaitingCommands waiting = new WaitingCommands();
  public final Removals removals;

  final Shares shares;
  final Disk disk;
  final int loadStepRows;
  final CommitPace pace;
  final TailCache cache;
  final DedupWindows dedup;
  public final Appends appends;
  final Overload overload;
  final DiscoveryPops discovery;
  private final PopHooks popHooks;
  private final Set<GroupPops> touched = new LinkedHashSet<>();
  private final PopArrival arrival;
  final PopMatch match;
  final Acknowledgements acks;
  final AckByCount streamAcks;

  final EngineCounters counters;

  WriterParts(Term term, Storage storage, Journal journal, HighestIds ids, StoredTime time) {
    var config = term.config;
    this.journal = journal;
    shares = config.shares();
    var host = config.host();
    counters = term.counters;
    tenants = term.tenants;
    accounting = newAccounting();
    disk = term.disk;
    loadStepRows = host.loadStepRows();
    clock = new WriterClock(term.clock, time);
    pace = new CommitPace(config.pace(), clock.nanoTime());
    stage = newStage(host);
    inbox = new Inbox(term.clock, counters.commands, this::beginTurn, stage.hasThread());
    cursorWrites = new CursorWrites(tenants, host.loggedCursorsMin(), counters.cursorFaults);
    commit = newCommit(term, host);
    paged = new PagedQueues(host.pagingSizes());
    encryption = new Encryption(config.cipher());
    history = new QueueMinutes(clock, commit, counters, term.sampler);
    directory = newDirectory(ids);
    dueTargets = new DueTargets(clock, tenants, directory, this::beginTurn);
    targetOutcomes = new TargetOutcomes(commit, directory, dueTargets, config.targetBackoff());
    growth = new GrowthLimits(directory, tenants, accounting);
    cache = newCache(config.tailCacheBytes());
    reader = newReader(term, storage, config, counters);
    dedup = new DedupWindows(commit, reader, shares.budget(Part.DEDUP, config.dedupBytes()));
    entries = newEntries(term.epoch, time, config);
    inventories = new Inventories(directory, tenants, entries);
    appends = new Appends(clock, commit, encryption, directory, dedup, history, disk, newQuota());
    overload = newOverload(term, config);

    var deadLetters = newDeadLetterFiling();
    var errors = new RecentErrors(commit, history);
    ended = new EndedLeases(clock, shares.budget(Part.ENDED_LEASES));
    leases = new Leases(clock, accounting, reader);
    var spanLeases = new SpanLeases(clock, leases, reader, history, deadLetters, ended);
    budget = newOpenBudget();
    var timeouts = new MessageTimeouts(clock, commit, reader, leases, history, deadLetters);
    cursors = newCursors(spanLeases, timeouts, errors, deadLetters);
    handover = new JobHandover(commit, reader, budget, timeouts, cursors, appends, deadLetters);
    subscriptions = new Subscriptions(commit, reader, cursors, handover);
    discovery = new DiscoveryPops(clock, directory, growth, subscriptions);
    popHooks = new TargetPops(commit, directory, dueTargets);
    parked = newParkedPops();
    arrival = newArrival();
    match = newMatch(config.pace().pollHoldMs());
    acks = new Acknowledgements(directory, cursors, reader, history);
    streamAcks = new AckByCount(directory, spanLeases, history);

    retention = newRetention(config.retention().partitionCleanupDays());
    queueAdmin = new QueueAdmin(directory, growth, encryption, cursors, discovery, retention);
    groupAdmin = newGroupAdmin(errors, deadLetters);
    targetAdmin = newTargetAdmin(config);
    sqsQueues = new SqsQueues(commit, directory, growth, entries, queueAdmin);
    groupStates = new GroupStates(clock, commit, directory, cursors, discovery, errors);
    backlogs = new BacklogRanking(commit, directory, tenants, groupStates);
    backlogSamples = new BacklogSamples(commit, directory, tenants);
    capCheck = new CapCheck(directory, growth, entries);
    lookups = new Lookups(directory, reader, newPageIn());
    pager = newPager();
    unloader = newUnloader();
    residency = newResidency(() -> newReader(term, storage, config, new EngineCounters()));
    eviction = newEviction(term, host);
    sealer = newSealer();
    checkpoints = new Checkpoints(clock, commit, cursorWrites, disk, retention);
    gauges = new MemoryGauges(cache, directory, accounting, entries, shares);
    committer = newCommitter(config.responding());
    removals = newRemovals();
    dispatcher = newDispatcher();
  }

  private MemoryAccounting newAccounting() {
    return new MemoryAccounting(
        shares.heap.ledgerBytes(), id -> tenants.limits(id).capsPartitions());
  }

  private DeadLetterFiling newDeadLetterFiling() {
    return new DeadLetterFiling(commit, encryption, directory, growth, reader, history, appends);
  }

  private StorageQuota newQuota() {
    return new StorageQuota(commit, tenants, this::measureStorage, inventories::holdingsOf);
  }

  private long measureStorage(UUID tenant) {
    long bytes = inventories.bytesOf(tenant);
    retention.measured(tenant, bytes, tenants.limits(tenant).get(PlanLimit.MAX_RETAINED_BYTES));
    return bytes;
  }

  private Cursors newCursors(
      SpanLeases spanLeases,
      MessageTimeouts timeouts,
      RecentErrors errors,
      DeadLetterFiling deadLetters) {
    var span = new SpanDelivery(spanLeases, ended, reader, history, errors, deadLetters);
    var jobs =
        new JobDelivery(
            commit,
            reader,
            budget,
            leases,
            timeouts,
            shares.responses,
            errors,
            deadLetters,
            targetOutcomes);
    return new Cursors(commit, reader, span, jobs);
  }

  private TargetAdmin newTargetAdmin(EngineConfig config) {
    return new TargetAdmin(
        commit, directory, growth, config.cipher(), subscriptions, parked, queueAdmin, dueTargets);
  }

  private RetentionSchedule newRetention(int cleanupDays) {
    return new RetentionSchedule(commit, directory, history, dedup.budget, cleanupDays);
  }

  private GroupAdmin newGroupAdmin(RecentErrors errors, DeadLetterFiling deadLetters) {
    return new GroupAdmin(
        directory,
        growth,
        cursors,
        subscriptions,
        handover,
        parked,
        errors,
        deadLetters,
        retention);
  }

  private ColdReader newReader(
      Term term, Storage storage, EngineConfig config, EngineCounters counted) {
    Callable<Storage.Reader> opener = () -> storage.reader(term.epoch);
    var executor =
        storage instanceof ScratchStorage scratch
            ? scratch.newReadExecutor()
            : config.host().newReadExecutor();
    return new ColdReader(opener, executor, term::readFailed, term::later, cache, counted, shares);
  }

  private QueueDirectory newDirectory(HighestIds ids) {
    var former = new FormerIds(clock, accounting);
    return new QueueDirectory(
        queues,
        ids,
        tenants,
        accounting,
        former,
        commit,
        history,
        counters.tenants,
        new QueueDirectory.Features(
            queue -> new IdlePartitions(queue, commit, clock, paged),
            PagedQueue.NONE,
            group -> new Lap(group, cursors, directory),
            group -> new GroupPops(group, touched, discovery, popHooks)));
  }

  private Entries newEntries(long epoch, StoredTime time, EngineConfig config) {
    var entryBudget = shares.budget(Part.ENTRY_CACHE, config.entryCacheBytes());
    return new Entries(
        epoch,
        time.versionLead(),
        commit,
        clock,
        new EntryCache(reader, entryBudget),
        new TimerDestinations(reader, clock));
  }

  private ParkedPops newParkedPops() {
    return new ParkedPops(
        clock, commit, reader, directory, discovery, shares.responses, history, counters);
  }

  private PopArrival newArrival() {
    var byName = new PopsByName(commit, directory, growth, appends.quota(), disk, subscriptions);
    return new PopArrival(directory, growth, subscriptions, byName, discovery, parked, popHooks);
  }

  private PopMatch newMatch(int holdMs) {

    var server =
        new PopServer(
            commit,
            reader,
            cursors,
            parked,
            shares.responses,
            history,
            counters,
            overload,
            popHooks);
    return new PopMatch(touched, holdMs * 1_000_000L, clock, cursors, discovery, parked, server);
  }

  private OpenCommit newCommit(Term term, Host host) {
    return new OpenCommit(term::later, new IdMint(host.randomSeed()), cursorWrites, term.disk);
  }

  private PageIn newPageIn() {
    return new PageIn(commit, paged, directory, cursors, retention, reader);
  }

  private Overload newOverload(Term term, EngineConfig config) {
    var load =
        new CellLoad(config.host().newCpuGauge(), () -> counters.commands.read(CommandKind.PUSH));
    return new Overload(
        term.clock, clock, shares.pushHolds, load, config.responding(), config.pace());
  }

  private Pager newPager() {
    var pageOut = new PageOut(commit, paged, directory, retention, dedup.budget, cache);
    var walks =
        new Walks(
            commit,
            reader,
            directory,
            cursors,
            retention,
            budget::lacksStorageToDefer,
            newPageIn());
    return new Pager(
        commit, paged, directory, tenants, retention, pageOut, lookups, walks, waiting::of);
  }

  private TailCache newCache(long bytes) {
    return new TailCache(
        bytes, shares.budget(Part.TAIL_CACHE, bytes), shares.pushHolds.unread::waiting);
  }

  private TenantUnloader newUnloader() {
    return new TenantUnloader(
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
  }

  /** Loads have their own readers, so they neither delay cold reads nor count as such. */
  private Residency newResidency(Supplier<ColdReader> newReader) {
    Function<TenantRows, TenantLoader> build =
        rows -> new TenantLoader(directory, paged, cursors, subscriptions, retention, clock, rows);
    return new Residency(
        clock,
        commit,
        inbox,
        tenants,
        newReader,
        accounting::use,
        build,
        unloader,
        backlogSamples,
        dueTargets);
  }

  private JournalStage newStage(Host host) {
    return new JournalStage(
        journal, host, () -> inbox.commitEnded(), written -> written.reportTo(pace, counters));
  }

  private OpenBudget newOpenBudget() {
    LongSupplier openBytes = () -> shares.heap.openMessageBytes(accounting.openMessageBytes());
    var elsewhere = new OpenBudget.Elsewhere(paged::deferredBytes, paged::isCountingDeferred);
    return new OpenBudget(clock, commit, disk::refuses, elsewhere, openBytes);
  }

  private Eviction newEviction(Term term, Host host) {
    boolean atOnce = host.unloadsAtOnce() || term.isScratch();
    return new Eviction(clock, commit, tenants, accounting, unloader, residency, atOnce);
  }

  private SegmentSealer newSealer() {
    return new SegmentSealer(
        commit, slots, cache, retention, overload, cursors, discovery, appendWatch);
  }

  private Committer newCommitter(Consumer<Runnable> responding) {
    var between =
        new BetweenCommits(
            clock, commit, stage, gauges, dedup.budget, entries, reader, queues, inbox);
    return new Committer(clock, commit, sealer, checkpoints, stage, between, responding);
  }

  private Removals newRemovals() {
    return new Removals(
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
  }

  private CommandDispatcher newDispatcher() {
    var admission = new CommandAdmission(tenants, residency, eviction, disk, counters);
    return new CommandDispatcher(
        commit, tenants, admission, waiting, lookups::holds, dedup, this::handle);
  }

  /** Calls a command's handler with the parts that it uses. */
  private void handle(Command command) throws SQLException {
    switch (command) {
      case PushCommand push -> push.process(capCheck, appends, directory, growth, reader);
      case PopCommand pop -> {
        if (pop.request.lease().id() != null) {
          leases.releaseRepeated(pop.request);
        }
        arrival.arrive(pop);
      }
      case AckCommand ack -> ack.process(acks, directory.formerIds);
      case SqsSendCommand send ->
          send.process(appends, directory, growth, entries, commit.nowMicros());
      case HandleCommand byHandles -> byHandles.process(directory, history);
      case WriterTask<?> task -> task.process(this);
      case TransactionCommand transaction ->
          transaction.process(
              newContext(transaction),
              entries,
              capCheck,
              appends,
              acks,
              shares.responses,
              directory,
              history);
      case PopRepeat repeat -> repeat.process(commit, leases, reader, shares.responses);
      case SqsMoveCommand move -> move.process(appends, directory, growth);
      case ReplayCommand replay -> replay.process(capCheck, appends, directory, growth, commit);
      case DeferredSweep sweep -> sweep.process(directory, cursors);
      default ->
          throw new IllegalArgumentException("no handler for the command " + command.getClass());
    }
  }

  private ParticipantContext newContext(TransactionCommand command) {
    return new ParticipantContext(
        commit, directory, tenants, growth, encryption, entries, appends, streamAcks, command);
  }

  private boolean beginTurn(UUID tenant) {
    shares.pace.active(tenant);
    return residency.request(tenant);
  }

  /** Reads what a term needs of all tenants, before the writer starts; loads no queue. */
  void load(Snapshot snapshot) throws SQLException {
    residency.begin(snapshot);
    checkpoints.load(snapshot);
    cursorWrites.load(snapshot);

    entries.load(snapshot);

    tenants.load(snapshot);
  }

  List<PopCommand> parkedPops() {
    return parked.all(directory.groups());
  }
}
