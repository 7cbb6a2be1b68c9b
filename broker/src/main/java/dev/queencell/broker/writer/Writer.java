package dev.queencell.broker.writer;

import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.journal.Journal;
import dev.queencell.broker.journal.Storage;
import dev.queencell.broker.rule.DedupWindow;
import dev.queencell.broker.store.Rows.HashRow;
import dev.queencell.broker.store.Rows.SegmentRow;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentCodec;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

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
 */
final class Writer {
  private static final int COMMIT_WORKS_MAX = 4_096;
  private static final long COMMIT_BYTES_MAX = 8L * 1024 * 1024;
  private static final long CHECKPOINT_INTERVAL_NANOS = 5_000_000_000L;
  private static final long WAIT_NANOS_MAX = 3_600_000_000_000L;

  final Term term;
  final Clock clock;
  final Inbox inbox;
  final AppendWatch appends = new AppendWatch();
  final QueueIndex queues;
  final OpenCommit commit;
  final QueueMinutes history;
  final QueueDirectory directory;
  final ColdReader reader;
  final Deliveries delivery;
  final Consumers consumers;
  final RetentionSchedule retention;
  final TableSlots slots = new TableSlots();
  final Entries entries;
  final DedupWindows dedup;
  final MovingTenants moving;

  private final Journal journal;
  private final CommitPace pace;
  private final MessageClock messageClock;
  private final TailCache cache;
  private final Alarms<Runnable> alarms = new Alarms<>();
  private final SegmentPacker packer =
      new SegmentPacker(Runtime.getRuntime().availableProcessors());
  private final EngineCounters counters;
  private final Consumer<Runnable> answering;
  private final ArrayDeque<Work> repeated = new ArrayDeque<>();
  private final List<Work> gathered = new ArrayList<>();

  /** Index of the gathered work that is being processed; the list's size once all are done. */
  private int turn;

  private final Set<Work> held = new LinkedHashSet<>();
  private final List<Partition> opened = new ArrayList<>();
  private long nextCheckpointNanos;
  private volatile boolean stopping;
  volatile long cacheBytes;
  volatile long partitionCount;

  Writer(
      Term term, Storage storage, Journal journal, MessageClock messageClock, EngineConfig config) {
    this.term = term;
    this.clock = config.clock();
    this.journal = journal;
    this.pace = new CommitPace(config.pace(), clock.nanoTime());
    this.messageClock = messageClock;
    this.counters = term.counters;
    this.queues = term.queues;
    this.moving = term.moving;
    this.answering = config.answering();
    this.inbox = new Inbox(clock, counters.works, config.shares().pace::active);
    Executor later =
        task -> {
          var _ = term.tell(null, writer -> task.run());
        };
    this.commit =
        new OpenCommit(
            new Encryption(config.cipher()), later, new IdMint(config.host().randomSeed()));
    this.history = new QueueMinutes(clock, commit, alarms, term.sampler);
    this.directory = new QueueDirectory(queues, commit, history, counters.tenants);
    this.cache = TailCache.of(config, directory::partitionCount);
    this.reader =
        new ColdReader(
            () -> storage.reader(term.epoch),
            config.host().newReadExecutor(),
            term::readFailed,
            later,
            cache,
            counters,
            config.shares());
    this.delivery =
        new Deliveries(
            commit,
            messageClock,
            this::append,
            alarms,
            reader,
            directory,
            history,
            counters,
            config);
    this.consumers = new Consumers(delivery, config.pace().pollHoldMs());
    this.dedup = new DedupWindows(commit, reader, new CacheBudget(config.dedupBytes(), directory));
    var entryCache = new EntryCache(reader, new CacheBudget(config.entryCacheBytes(), directory));
    this.entries = new Entries(term.epoch, commit, messageClock, entryCache);
    this.retention = new RetentionSchedule(delivery, dedup.budget, config.retention());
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
      } else {
        gather(waits);
        pass();
        goesOn = true;
      }
      return goesOn;
    } finally {
      if (!goesOn) {
        appends.wakeAll();
        packer.close();
      }
    }
  }

  private void gather(boolean waits) throws InterruptedException {
    if (!repeated.isEmpty()) {
      gathered.add(repeated.remove());
    } else if (waits) {
      inbox.pause(pace);
      inbox.gather(gathered, untilAlarmNanos(), COMMIT_WORKS_MAX, COMMIT_BYTES_MAX);
    } else {
      inbox.gather(gathered, 0, COMMIT_WORKS_MAX, COMMIT_BYTES_MAX);
    }
  }

  /** How long the writer has nothing to do, unless work arrives; between two steps. */
  long idleNanos() {
    return repeated.isEmpty() && inbox.isEmpty() ? untilAlarmNanos() : 0;
  }

  private long untilAlarmNanos() {
    long now = clock.nanoTime();
    return alarms.untilNext(now, untilCheckpointNanos(now));
  }

  /**
   * The works and the commit of the pass in which the writer failed.
   *
   * @param works that were gathered
   * @param turn which of them was being processed; their number when all had been
   * @param answers those of them and others that the commit was to carry
   */
  record Unfinished(List<Work> works, int turn, List<Work> answers, Commit commit) {}

  /** The failed pass; call this after the writer's loop has ended. */
  Unfinished unfinished() {
    return new Unfinished(List.copyOf(gathered), turn, List.copyOf(commit.answers), commit.rows());
  }

  /** One pass of the loop: decides the gathered works, commits, and answers them. */
  private void pass() throws SQLException {
    long now = clock.nanoTime();
    commit.stamp(messageClock.stamp(now));
    for (turn = 0; turn < gathered.size(); turn++) {
      process(gathered.get(turn));
    }
    for (var due = alarms.takeDue(now); due != null; due = alarms.takeDue(now)) {
      due.run();
    }
    sealSegments();
    consumers.match.run(now);
    flush(now);
    gathered.clear();
  }

  private void process(Work work) throws SQLException {
    var refusal = term.refusal(work);
    if (refusal != null) {
      dedup.release(work);
      work.refuse(refusal);
    } else if (work instanceof WriterWork<?> own) {
      own.process(this);
    } else {
      consumers.pops.arrive((PopWork) work);
    }
  }

  /** Commits the open commit, unless it is empty, and answers the works that it carried. */
  void flush(long nanoTime) throws SQLException {
    sealSegments();
    commit.closeCursors(nanoTime, retention::completed);
    addCheckpoint(nanoTime);
    commit.closeContents();
    if (!commit.rows().isEmpty()) {
      long start = clock.nanoTime();
      journal.write(commit.rows());
      long end = clock.nanoTime();
      pace.committed(start, end, commit.answers.size(), commit.messagesAppended);
      counters.committed(end - start, commit.messagesAppended);
      counters.works.committed(commit.answers);
      commit.begin();
      // Later appends of this pass go to a new segment, which needs a later time.
      commit.stamp(messageClock.stamp(clock.nanoTime()));
    }
    cacheBytes = cache.bytes();
    partitionCount = directory.partitionCount();
    dedup.budget.trim();
    entries.committed();
    reader.start();
    inbox.expedite(commit.behind, clock.nanoTime());
    commit.behind.clear();
    // An answer may add work for the next pass, never for this list.
    if (!commit.answers.isEmpty()) {
      var answered = new ArrayList<>(commit.answers);
      commit.answers.clear();
      answering.accept(() -> answered.forEach(Work::answer));
    }
  }

  private void sealSegments() {
    if (opened.isEmpty()) {
      return;
    }
    var segments = new Segment[opened.size()];
    Arrays.setAll(segments, i -> opened.get(i).open.seal(commit.createdAtMicros()));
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
    delivery.appended(partition, segment);
    appends.appended(partition);
  }

  /**
   * Appends a message to the open commit; its offset is fixed from here on.
   *
   * @param traceId null for none
   * @param key of the transaction id that the client chose, or null
   */
  void append(Partition partition, UUID id, PushItem item, UUID traceId, TransactionKey key) {
    if (partition.open == null) {
      partition.open = new OpenSegment(partition.nextOffset);
      opened.add(partition);
    }
    boolean deduplicates = key != null && partition.queue.options.dedupWindowSeconds() > 0;
    if (deduplicates) {
      dedup.add(partition, key, partition.nextOffset, commit.createdAtMicros());
    }
    var stored = commit.encryption.stored(item, partition.queue.options);
    partition.open.add(id, stored, traceId, deduplicates ? key : null);
    partition.nextOffset++;
    partition.queue.size.grew();
  }

  /** The id of a message whose segment is open or cached; null when it must be read. */
  UUID idInMemory(Partition partition, long offset) {
    if (partition.open != null && offset >= partition.open.base) {
      return partition.open.idAt(offset);
    }
    var segment = partition.cachedAt(offset);
    return segment == null ? null : segment.frameAt(offset).id();
  }

  private void addCheckpoint(long nanoTime) {
    if (commit.isCheckpointDue() && nanoTime - nextCheckpointNanos >= 0 && commit.checkpoint()) {
      commit.rows().checkpointMicros = commit.createdAtMicros() + 1;
      nextCheckpointNanos = nanoTime + CHECKPOINT_INTERVAL_NANOS;
    }
  }

  private long untilCheckpointNanos(long nanoTime) {
    return commit.isCheckpointDue()
        ? Math.clamp(nextCheckpointNanos - nanoTime, 0, WAIT_NANOS_MAX)
        : WAIT_NANOS_MAX;
  }

  /** Removes a deleted queue from every cache, schedule and index of the writer. */
  void drop(Queue queue) {
    delivery.leases.drop(queue);
    history.drop(queue);
    commit.drop(queue);
    queue.partitions.values().forEach(dedup.budget::remove);
    cache.drop(queue);
    appends.drop(queue);
    retention.drop(queue);
    directory.remove(queue);
  }

  private void stopInOrder() throws SQLException {
    long now = clock.nanoTime();
    history.flush();
    consumers.pops.endEmpty(consumers.pops.allParked());
    delivery.leases.writeAll();
    nextCheckpointNanos = now;
    commit.stamp(messageClock.stamp(now));
    flush(now);
  }

  /** Ends the loop after its pass, with a last commit and an answer to each parked pop. */
  void stop() {
    stopping = true;
    inbox.wake();
  }

  /** Remembers work that waits for a read, so that it can be refused if the term ends before. */
  void hold(Work work) {
    held.add(work);
  }

  /** Forgets a held work whose request has timed out. */
  void abandon(Work work) {
    held.remove(work);
    dedup.release(work);
  }

  /** Processes a held work again, now that its read has finished. */
  void resume(WriterWork<?> work) {
    held.remove(work);
    try {
      process(work);
    } catch (SQLException e) {
      throw new IllegalStateException("a work that waited for a read has flushed", e);
    }
  }

  /**
   * For each item the offset of the message that has its key in the deduplication window, or {@link
   * DedupWindow#ABSENT}. Null when some keys must be read first; the work is processed anew after
   * the last read.
   *
   * @param keys null for an item that is not looked at
   */
  long[] originals(WriterWork<?> work, List<PushItem> items, TransactionKey[] keys) {
    var offsets = new long[keys.length];
    Map<Partition, List<TransactionKey>> unread = new LinkedHashMap<>(0);
    for (int i = 0; i < keys.length; i++) {
      var partition = keys[i] == null ? null : directory.deduplicating(work.tenant, items.get(i));
      offsets[i] = partition == null ? DedupWindow.ABSENT : dedup.find(partition, keys[i]);
      if (offsets[i] == DedupWindow.UNREAD || unread.containsKey(partition)) {
        unread.computeIfAbsent(partition, none -> new ArrayList<>()).add(keys[i]);
      }
    }
    if (unread.isEmpty()) {
      return offsets;
    }
    readKeys(unread, work);
    return null;
  }

  private void readKeys(Map<Partition, List<TransactionKey>> wanted, WriterWork<?> work) {
    hold(work);
    var unread = new AtomicInteger(wanted.size());
    Runnable then =
        () -> {
          if (unread.decrementAndGet() == 0) {
            resume(work);
          }
        };
    wanted.forEach((partition, keys) -> dedup.load(partition, keys, work, then));
  }

  /** The works that wait for a read or for messages; after its thread has ended. */
  List<Work> waiting() {
    var waiting = new ArrayList<Work>(held);
    for (var pop : consumers.pops.allParked()) {
      consumers.pops.leave(pop);
      waiting.add(pop);
    }
    return waiting;
  }

  /** Queues an earlier term's work for a commit of its own; call before the thread starts. */
  void repeat(Work work) {
    repeated.add(work);
  }

  /** The repeated works that have not had their turn; after the thread has ended. */
  List<Work> notRepeated() {
    return List.copyOf(repeated);
  }

  Journal journal() {
    return journal;
  }
}
