package dev.queencell.broker.writer.queue;

import static dev.queencell.broker.storage.DeliveryMode.JOBS;
import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.storage.DeliveryMode;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.platform.Counts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A consumer group of one queue, in memory: its {@link Subscription}, its cursors, its {@link
 * Rotation} through the partitions that have messages for it, and its parked pops. Other packages
 * drive its changes, and keep its counts of messages up to date with signed differences.
 */
public final class Group {
  /** The {@link #mode} of a subscription to all stored messages. */
  public static final String MODE_ALL = "all";

  /** The {@link #mode} of a group that a seek has created, until its first pop. */
  static final String MODE_SOUGHT = "sought";

  /** A group counts as consuming for this long after a pop. */
  private static final long CONSUMING_MICROS = 10_000_000;

  private static final long BEHIND_MICROS = 50_000; // A message due for longer shows a lag.

  private static final long ABANDONED_MICROS = 3_600_000_000L; // One hour.

  public final Queue queue;
  public final long id;
  public final String name;

  public final long createdAtMicros;
  public final Consumers consumers;
  private final OpenCommit commit;

  private Subscription subscription;

  String mode; // Where the subscription starts: "new", "all" or "timestamp".

  long subscribedFromMicros; // The subscription covers the messages since then; 0 for all.

  boolean conflation; // The group gets only the newest message of each partition.

  boolean choseJobs; // Its own delivery mode is "jobs"; a mode of the queue outranks that.
  private long lastPopMicros; // When a pop last came or ended; 0 for unknown.

  private long lastAckMicros; // When an acknowledgement last came; 0 for unknown.

  /** The group lags: its last pop got an old message, so commits must not be delayed for it. */
  private boolean behind;

  private boolean wasSeeding; // The queue's stored state said at the load: still seeding.

  private final List<GroupCursor> cursors = new ArrayList<>(0); // In no order.

  int unread; // How many filled partitions the subscriber has no cursor in.

  Partition firstUnread; // The first of them, or null. FilledPartitions maintains both.

  public final Rotation rotation;

  int readsUnderWay; // The cursors whose next segments are being read, plus 1 during a seeding.

  /** The open messages that count towards the group's limit; deferred ones don't. */
  private int openMessages;

  private int leasedMessages;

  /** The leased messages whose delivery to an HTTP endpoint a stopping proxy has interrupted. */
  private int cutMessages;

  int cursorsAtOpenLimit; // Cursors that wait because a limit on open messages is reached.

  /** The last pop's limits on open messages and deferred bytes; or null. */
  private MessageLimits popLimits;

  private long defersFromMicros; // No message is deferred before this time.

  private Deletion deletion; // Null unless a deletion has had to requeue messages first.

  /**
   * How far a group's subscription to all partitions has come. It goes from NONE over UNPLACED to
   * ACTIVE, so the group reads its queue from the start of its seeding. Only if that has to wait,
   * it goes on to SEEDING, perhaps to BACKFILLING, and back to ACTIVE.
   */
  public enum Subscription {
    /** The group only pops partitions by name. */
    NONE,
    /** The subscription is stored, and the group's next pop places its cursors. */
    UNPLACED,
    /** The group's start offsets are being read or written; nothing is delivered meanwhile. */
    SEEDING,
    /** The seeding has written the group's cursors, and waits only for its {@code Backfill}. */
    BACKFILLING,
    ACTIVE; // The group reads all partitions.

    static Subscription of(GroupRow row) {
      if (!row.registered()) {
        return NONE;
      }
      return row.seeded() ? ACTIVE : UNPLACED;
    }

    private boolean leadsTo(Subscription next) {
      return switch (next) {
        case NONE -> false;
        case UNPLACED -> this == NONE;
        case ACTIVE -> this != NONE && this != ACTIVE;
        case SEEDING -> this == ACTIVE;
        case BACKFILLING -> this == SEEDING;
      };
    }
  }

  /**
   * The progress of a deletion that first has to requeue jobs; the groups that one request deletes
   * share it. It expires unless it is kept alive, in case the deletion is never finished.
   */
  public static final class Deletion {
    public final long startedAtMicros;
    private long expiresAtMicros;
    private boolean requeued; // All jobs are appended, so the groups may go.

    /** The requests that go on when the requeue has ended: the first one, and its retries. */
    public final List<Runnable> waiting = new ArrayList<>(1);

    public Deletion(long nowMicros) {
      startedAtMicros = nowMicros;
    }

    public void keepAliveUntil(long micros) {
      expiresAtMicros = micros;
    }

    public void finishRequeue() {
      requeued = true;
      List.copyOf(waiting).forEach(Runnable::run);
      waiting.clear();
    }

    public boolean requeued() {
      return requeued;
    }
  }

  /** A group's parked pops. The writer tries again to serve those that are woken. */
  public interface Consumers {
    int count();

    /** Whether a pop waits, or a feature will pop as soon as a message is due. */
    boolean arePresent();

    boolean hasQueueWidePop();

    /** Wakes the pops that name a partition, and the queue-wide ones; for null only the latter. */
    void wakePopsFor(String partition);

    default void wakeQueueWidePops() {
      wakePopsFor(null);
    }

    void wakeAllPops();
  }

  Group(Queue queue, GroupRow row, OpenCommit commit, Queue.Features features) {
    this.commit = commit;
    this.queue = queue;
    this.id = row.id();
    this.name = row.name();
    this.createdAtMicros = row.createdAtMicros();
    this.subscription = Subscription.of(row);
    this.mode = row.mode();
    this.subscribedFromMicros = row.subscribedFromMicros();
    this.conflation = row.conflation();
    this.choseJobs = row.choseJobs();
    this.rotation = features.rotation().apply(this);
    this.consumers = features.consumers().apply(this);
  }

  /** Until a seeding has ended, a load finds the group UNPLACED, and places its cursors again. */
  public GroupRow toRow() {
    boolean isSeeded = subscription != Subscription.UNPLACED && !isSeeding();
    return new GroupRow(
        id,
        queue.id,
        name,
        isRegistered(),
        mode,
        subscribedFromMicros,
        conflation,
        choseJobs,
        isSeeded,
        createdAtMicros);
  }

  /** The queue's options, with this group's delivery mode and the defaults that follow it. */
  public QueueOptions options() {
    return choseJobs ? queue.jobsOptions : queue.options;
  }

  public DeliveryMode delivery() {
    return deliveryUnder(queue.options);
  }

  /** The group's delivery mode if its queue had other options. */
  public DeliveryMode deliveryUnder(QueueOptions other) {
    return other.deliveryFor(choseJobs ? JOBS : SPAN);
  }

  /** False if only seeks have named the group. Its cursors are then spans, but it has no mode. */
  public boolean hasPopped() {
    return !mode.equals(MODE_SOUGHT);
  }

  /** Makes "jobs" the group's own mode for good. The caller converts its cursors. */
  public void chooseJobs() {
    choseJobs = true;
    mode = hasPopped() ? mode : MODE_ALL;
    queue.countJobsGroups(1);
    commit.rows().groups.add(toRow());
  }

  /** Whether the group defers jobs in some partition; if so, it does in the default one. */
  public boolean defersJobs() {
    return options().defersJobsIn(QueueOptions.DEFAULT_PARTITION);
  }

  /** A span gets no backfill, so a whole queue's seek is kept for a first pop as jobs. */
  public void noteSeek(String partition, Seek seek) {
    boolean lacksBackfill = delivery() == SPAN && seek.sinceMicros() <= nowMicros();
    long micros = lacksBackfill ? Math.max(1, seek.sinceMicros()) : 0;
    if (partition == null && !hasPopped() && micros != subscribedFromMicros) {
      subscribedFromMicros = micros;
      commit.rows().groups.add(toRow());
    }
  }

  // The subscription.

  /** An illegal transition throws, which ends the term before the fault is committed. */
  private void become(Subscription next) {
    if (!subscription.leadsTo(next)) {
      throw new IllegalStateException(
          "group %d can't go from %s to %s".formatted(id, subscription, next));
    }
    subscription = next;
  }

  /** Records a first subscription: its mode, its start, and whether it conflates. */
  public void register(String newMode, long fromMicros, boolean conflates) {
    become(Subscription.UNPLACED);
    mode = newMode;
    subscribedFromMicros = fromMicros;
    conflation = conflates;
    queue.charge.countSubscriber(this);
  }

  /** Changes the time from which the group subscribes; moves no cursor. */
  public void setStart(String newMode, long fromMicros) {
    mode = newMode;
    subscribedFromMicros = fromMicros;
  }

  /** Makes a group whose subscription is recorded a reader of all partitions. */
  public void subscribe() {
    become(Subscription.ACTIVE);
    queue.subscribe(this);
  }

  /** Blocks delivery until {@link #endSeeding}. It counts as a read, so the tenant stays loaded. */
  public void beginSeeding() {
    become(Subscription.SEEDING);
    readsUnderWay++;
  }

  /** Notes that the seeding has written all cursors, unless it was cancelled. */
  public void beginBackfill() {
    if (isSeeding()) {
      become(Subscription.BACKFILLING);
    }
  }

  /** Ends a seeding; false if it was cancelled. */
  public boolean endSeeding() {
    boolean isWanted = isSeeding();
    readsUnderWay = Counts.add(readsUnderWay, -1, "a group's reads");
    if (isWanted) {
      become(Subscription.ACTIVE);
    }
    return isWanted;
  }

  /** Makes a seeding under way end early, since the group or its queue is deleted. */
  void cancelSeeding() {
    if (isSeeding()) {
      become(Subscription.ACTIVE);
    }
  }

  /** Whether the group has a subscription; unlike in {@link #subscribes}, it may be UNPLACED. */
  public boolean isRegistered() {
    return subscription != Subscription.NONE;
  }

  /** Whether the group has popped, but only partitions by name. It reads where it has a cursor. */
  public boolean popsByName() {
    return !isRegistered() && hasPopped();
  }

  public void poppedByName() {
    if (!isRegistered() && (!hasPopped() || subscribedFromMicros != 0)) {
      setStart(MODE_ALL, /* fromMicros= */ 0);
      commit.rows().groups.add(toRow());
    }
  }

  public boolean isUnplaced() {
    return subscription == Subscription.UNPLACED;
  }

  public boolean isSeeding() {
    return subscription == Subscription.SEEDING || subscription == Subscription.BACKFILLING;
  }

  public boolean isPlacingCursors() {
    return subscription == Subscription.SEEDING;
  }

  /** The time of the first messages that the subscription covers. */
  public long startMicros() {
    return mode.equals(MODE_ALL) ? 0 : subscribedFromMicros;
  }

  /** Whether the group is in memory: neither deleted nor unloaded. */
  public boolean exists() {
    return !queue.charge.isReleased() && queue.groups.get(name) == this;
  }

  public void beginDeletion(Deletion shared) {
    deletion = shared;
  }

  public void cancelDeletion() {
    deletion = null;
  }

  /** Whether the group's messages are being requeued for its deletion, or just have been. */
  public boolean isBeingDeleted() {
    return deletion != null && commit.nowMicros() < deletion.expiresAtMicros;
  }

  /** Whether the group {@link #inherits} jobs, and has not got all of them yet. */
  public boolean isInheriting() {
    return (isSeeding() || isUnplaced()) && inherits();
  }

  /** Whether the group takes over orphaned jobs: it subscribes from the time of that event. */
  public boolean inherits() {
    return subscribedFromMicros != 0 && subscribedFromMicros == queue.options.orphanedAtMicros();
  }

  /** Whether an attempt to delete this group, then its queue's last, has orphaned jobs. */
  public boolean hasOrphaned() {
    return queue.options.orphanedAtMicros() > createdAtMicros;
  }

  /** Whether a deletion began over an hour ago, and neither it nor an inheritance is under way. */
  public boolean isDeletionAbandoned() {
    return hasOrphaned()
        && commit.nowMicros() > queue.options.orphanedAtMicros() + ABANDONED_MICROS
        && !isBeingDeleted()
        && queue.groups.values().stream().noneMatch(Group::isInheriting);
  }

  /** Whether the group reads every partition, also those on which it has no cursor yet. */
  public boolean subscribes() {
    return isRegistered() && !isUnplaced();
  }

  /**
   * Whether the group only pops partitions by name, and is older than a partition or its stored
   * messages. Its first pop there gets them all.
   */
  public boolean predates(Partition partition) {
    // A pop of another group may have created the partition long before its first message.
    long oldestMicros = partition.segmentCount == 0 ? 0 : partition.oldestAtMicros;
    return !isRegistered() && createdAtMicros < Math.max(partition.createdAtMicros, oldestMicros);
  }

  /** Whether a load has to resume the seeding, so that retention keeps what the group wants. */
  public boolean isSeedingInterrupted() {
    return wasSeeding && isUnplaced();
  }

  /** Whether a pop waits for any partition, or one has come or ended lately. */
  public boolean isConsuming() {
    return consumers.hasQueueWidePop() || hasPoppedLately();
  }

  public boolean hasPoppedLately() {
    return lastPopMicros > commit.nowMicros() - CONSUMING_MICROS;
  }

  /** Whether a read, a deletion or a parked pop keeps the group's tenant from being unloaded. */
  public boolean isInUse() {
    return readsUnderWay > 0 || isBeingDeleted() || consumers.count() > 0;
  }

  public boolean isQueueMode() {
    return name.equals(PopRequest.QUEUE_MODE);
  }

  /** Whether the group holds a lease in a partition, has a consumer, or has called since a time. */
  public boolean isActive(Partition partition, long sinceMicros) {
    var cursor = partition.cursor(this);
    return (cursor != null && cursor.leasedCount() > 0)
        || consumers.arePresent()
        || Math.max(createdAtMicros, Math.max(lastPopMicros, lastAckMicros)) >= sinceMicros;
  }

  /** Wakes the group's queue-wide pops in a later pass, and makes sure that there is one. */
  public void wakeQueueWidePopsLater() {
    commit.later(consumers::wakeQueueWidePops);
  }

  public void notePop() {
    lastPopMicros = commit.nowMicros();
  }

  public void notePopLimits(MessageLimits limits) {
    popLimits = limits;
  }

  /** Records a delivery, with how long its first message had been due. */
  public void served(long lagMicros) {
    behind = lagMicros > BEHIND_MICROS;
    reportLag();
  }

  private void reportLag() {
    if (behind) {
      commit.laggingTenants.add(queue.tenant());
    }
  }

  public void countOpen(int messages) {
    openMessages = Counts.add(openMessages, messages, "a group's open messages");
  }

  public void countAtOpenLimit(int cursors) {
    cursorsAtOpenLimit = Counts.add(cursorsAtOpenLimit, cursors, "starved cursors");
  }

  public void countLeased(int messages) {
    leasedMessages = Counts.add(leasedMessages, messages, "a group's leased messages");
  }

  public void countCut(int messages) {
    cutMessages = Counts.add(cutMessages, messages, "a group's cut calls");
  }

  /** Defers no message until a time, while a seek visits the deferred ones. */
  public void pauseDeferralsUntil(long micros) {
    defersFromMicros = micros;
  }

  public void resumeDeferrals() {
    defersFromMicros = 0;
  }

  public void noteAck() {
    lastAckMicros = commit.nowMicros();
    reportLag();
  }

  /** The cursors in memory, by partition id. A subscriber has none in its unread partitions. */
  public List<GroupCursor> cursors() {
    return cursors.stream().sorted(Comparator.comparingLong(one -> one.partition.id)).toList();
  }

  public int cursorCount() {
    return cursors.size();
  }

  void list(GroupCursor cursor) {
    cursor.indexInGroup = cursors.size();
    cursors.add(cursor);
  }

  void unlist(GroupCursor cursor) {
    var last = cursors.removeLast(); // It fills the gap, so nothing has to shift.
    if (!last.equals(cursor)) {
      last.indexInGroup = cursor.indexInGroup;
      cursors.set(last.indexInGroup, last);
    }
  }

  void changed(GroupCursor cursor) {
    commit.dirty(cursor);
  }

  public long nowMicros() {
    return commit.nowMicros();
  }

  /** Saves what the group's row lacks, for {@link #restore}. The order is a stored format. */
  public void save(StateOutput out) {
    out.number(lastPopMicros).number(lastAckMicros).number(defersFromMicros);
    savePopLimits(out);
  }

  public void savePopLimits(StateOutput out) {
    out.optional(popLimits, last -> out.number(last.openMax()).number(last.deferredBytesMax()));
  }

  /** Notes an unfinished seeding at a load, with the {@link #popLimits} that its backfill needs. */
  public void restoreSeeding(StateInput in) {
    wasSeeding = true;
    restorePopLimits(in);
  }

  private void restorePopLimits(StateInput in) {
    popLimits = in.optional(() -> MessageLimits.ordinary(in.integer()).deferring(in.number()));
  }

  public void restore(StateInput in) {
    lastPopMicros = in.number();
    lastAckMicros = in.number();
    defersFromMicros = in.number();
    restorePopLimits(in);
  }

  // What other packages read.

  public String mode() {
    return mode;
  }

  public long subscribedFromMicros() {
    return subscribedFromMicros;
  }

  public boolean conflates() {
    return conflation;
  }

  public long lastPopMicros() {
    return lastPopMicros;
  }

  public long lastAckMicros() {
    return lastAckMicros;
  }

  public int unreadPartitions() {
    return unread;
  }

  public Partition firstUnread() {
    return firstUnread;
  }

  public int readsUnderWay() {
    return readsUnderWay;
  }

  public int openMessages() {
    return openMessages;
  }

  public int leasedMessages() {
    return leasedMessages;
  }

  public int cutMessages() {
    return cutMessages;
  }

  public int cursorsAtOpenLimit() {
    return cursorsAtOpenLimit;
  }

  public MessageLimits popLimits() {
    return popLimits;
  }

  public long defersFromMicros() {
    return defersFromMicros;
  }

  public Deletion deletion() {
    return deletion;
  }
}
