package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.store.Rows.GroupRow;
import dev.queencell.platform.Counts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A consumer group of one queue, in memory: its subscription, its cursors, its {@link Rotation}
 * through the partitions that have messages for it, and its waiting pops.
 */
public final class Group {
  /** The {@link #mode} of a subscription to all stored messages. */
  public static final String MODE_ALL = "all";

  /** A group counts as consuming for this long after a pop. */
  private static final long CONSUMING_MICROS = 10_000_000;

  /** A message that was due for longer shows that its consumers lag. */
  private static final long BEHIND_MICROS = 50_000;

  private static final long ABANDONED_MICROS = 3_600_000_000L;

  public final Queue queue;
  public final long id;
  public final String name;

  public final long createdAtMicros;
  public final Consumers consumers;
  private final OpenCommit commit;

  private Subscription subscription;

  /** The subscription's mode: {@code new}, {@code all} or {@code timestamp}. */
  String mode;

  /** The subscription covers the messages since then; 0 for all. */
  long subscribedFromMicros;

  /** The group gets only the newest message of each partition. */
  boolean conflation;

  /** When a pop last came or ended, and when an acknowledgement last came; 0 for unknown. */
  private long lastPopMicros;

  private long lastAckMicros;

  /** The group lags: its last pop got an old message, so pacing must not slow its consumers. */
  private boolean behind;

  /** The group was being seeded when its queue's summary row was last stored. */
  private boolean wasSeeding;

  /** In no order. */
  private final List<GroupCursor> cursors = new ArrayList<>(0);

  /** How many filled partitions the subscriber has no cursor in, and the first of them or null. */
  int unread;

  Partition firstUnread;

  public final Rotation rotation;

  /** The cursors whose next segments are being read, plus 1 during a seeding. */
  int fetching;

  /** Open messages in memory and offloaded ones, in all partitions; see {@code OpenBudget}. */
  private int openMessages;

  private int leasedMessages;

  /** The leased messages whose call of a target (an endpoint that gets them) was cut short. */
  private int cutMessages;

  /** Cursors that wait for capacity in the {@code OpenBudget}. */
  int cursorsAtOpenLimit;

  /** The limits on open messages and deferred bytes of the last pop; null for unknown. */
  private MessageLimits terms;

  private long defersFromMicros;

  /** Null unless a deletion has had to requeue messages first. */
  private Deletion deletion;

  /** How far a group's subscription to all partitions of its queue has come. */
  public enum Subscription {
    /** The group only pops partitions by name. */
    NONE,
    /** The subscription is stored, and the group's next pop places its cursors. */
    UNPLACED,
    /** The group's start offsets are being read or written; nothing is delivered meanwhile. */
    SEEDING,
    /** The seeding has written the group's cursors, and waits only for its {@code Backfill}. */
    BACKFILLING,
    ACTIVE;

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
        // A group reads its queue from the start of its seeding, which most often needs no wait.
        case ACTIVE -> this != NONE && this != ACTIVE;
        case SEEDING -> this == ACTIVE;
        case BACKFILLING -> this == SEEDING;
      };
    }
  }

  /**
   * The progress of a group's deletion that first has to append its waiting jobs to the queue again
   * ({@code Requeue}). It expires, in case the deletion is never finished.
   */
  public static final class Deletion {
    public final long startedAtMicros;
    private long expiresAtMicros;
    private boolean requeued;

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

  /**
   * A consumer group's parked pops, which wait for messages. Marking the group makes the writer's
   * next pass match them with its ready partitions.
   */
  public interface Consumers {
    int count();

    /** Whether a pop waits, or a feature will pop as soon as a message is due. */
    boolean arePresent();

    /** Whether a pop waits for whichever partition is ready. */
    boolean awaitsAny();

    /** Marks the group for the next match, with its pops by name on a partition, unless null. */
    void touch(String partition);

    /** Marks the group for the next match, with all its pops by name. */
    void touchAll();
  }

  Group(Queue queue, GroupRow row, OpenCommit commit, QueueDirectory.Features features) {
    this.commit = commit;
    this.queue = queue;
    this.id = row.id();
    this.name = row.name();
    this.createdAtMicros = row.createdAtMicros();
    this.subscription = Subscription.of(row);
    this.mode = row.mode();
    this.subscribedFromMicros = row.subscribedFromMicros();
    this.conflation = row.conflation();
    this.rotation = features.rotation().apply(this);
    this.consumers = features.consumers().apply(this);
  }

  public GroupRow toRow() {
    return toRow(subscription != Subscription.UNPLACED);
  }

  public GroupRow toRow(boolean isSeeded) {
    return new GroupRow(
        id,
        queue.id,
        name,
        isRegistered(),
        mode,
        subscribedFromMicros,
        conflation,
        isSeeded,
        createdAtMicros);
  }

  // The subscription.

  /** A change that no rule makes throws, which ends the term before it is committed. */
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
    queue.charge.registered(this);
  }

  /** Changes the time from which the group subscribes; moves no cursor. */
  public void resubscribe(String newMode, long fromMicros) {
    mode = newMode;
    subscribedFromMicros = fromMicros;
  }

  /** Makes a group whose subscription is recorded a reader of all partitions. */
  public void subscribe() {
    become(Subscription.ACTIVE);
    queue.subscribe(this);
  }

  /** Blocks delivery until {@link #endSeeding}, like a read of a cursor. */
  public void beginSeeding() {
    become(Subscription.SEEDING);
    fetching++;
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
    fetching = Counts.add(fetching, -1, "a group's reads");
    cancelSeeding();
    return isWanted;
  }

  /** Makes a seeding under way end early, since the group or its queue is deleted. */
  void cancelSeeding() {
    if (isSeeding()) {
      become(Subscription.ACTIVE);
    }
  }

  /** Whether the group has a subscription, which may have yet to place its cursors. */
  public boolean isRegistered() {
    return subscription != Subscription.NONE;
  }

  public boolean isUnplaced() {
    return subscription == Subscription.UNPLACED;
  }

  public boolean isSeeding() {
    return subscription == Subscription.SEEDING || subscription == Subscription.BACKFILLING;
  }

  /** Whether a seeding has yet to write some of the group's cursors. */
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

  /** Whether the group takes over the waiting jobs that the queue's last group has left. */
  public boolean inherits() {
    return subscribedFromMicros != 0 && subscribedFromMicros == queue.options.orphanedAtMicros();
  }

  /** Whether a deletion of the group has begun while it was its queue's last one. */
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
    return consumers.awaitsAny() || hasPoppedLately();
  }

  public boolean hasPoppedLately() {
    return lastPopMicros > commit.nowMicros() - CONSUMING_MICROS;
  }

  /** Whether a read, a deletion or a parked pop keeps the group's tenant from being unloaded. */
  public boolean isInUse() {
    return fetching > 0 || isBeingDeleted() || consumers.count() > 0;
  }

  public boolean isQueueMode() {
    return name.equals(PopRequest.QUEUE_MODE);
  }

  /** Whether the group holds a lease in a partition, has a consumer, or has called since a time. */
  public boolean isActive(Partition partition, long sinceMicros) {
    var cursor = partition.cursor(this);
    return (cursor != null && cursor.processing() > 0)
        || consumers.arePresent()
        || Math.max(createdAtMicros, Math.max(lastPopMicros, lastAckMicros)) >= sinceMicros;
  }

  /** Marks the group for the match of the next pass, and makes sure that there is one. */
  public void touchLater() {
    commit.later(() -> consumers.touch(null));
  }

  public void popped() {
    lastPopMicros = commit.nowMicros();
  }

  public void poppedUnder(MessageLimits limits) {
    terms = limits;
  }

  /** Records a delivery, with how long its first message had been due. */
  public void served(long lagMicros) {
    behind = lagMicros > BEHIND_MICROS;
    reportLag();
  }

  private void reportLag() {
    if (behind) {
      commit.behind.add(queue.key.tenant());
    }
  }

  public void opened(int messages) {
    openMessages = Counts.add(openMessages, messages, "a group's open messages");
  }

  public void atOpenLimit(int cursors) {
    cursorsAtOpenLimit = Counts.add(cursorsAtOpenLimit, cursors, "starved cursors");
  }

  public void leased(int messages) {
    leasedMessages = Counts.add(leasedMessages, messages, "a group's leased messages");
  }

  /** Counts leased messages whose calls of a target were cut; fewer for a negative number. */
  public void cut(int messages) {
    cutMessages = Counts.add(cutMessages, messages, "a group's cut calls");
  }

  /** Defers no message until a time, while a seek visits the deferred ones. */
  public void pauseDeferralsUntil(long micros) {
    defersFromMicros = micros;
  }

  public void resumeDeferrals() {
    defersFromMicros = 0;
  }

  /** Records an acknowledgement that the open commit responds to. */
  public void acknowledged() {
    lastAckMicros = commit.nowMicros();
    reportLag();
  }

  /** The cursors in memory, by partition id; {@code Cursors.views} adds the implied ones. */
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
    var last = cursors.removeLast();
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

  /** Saves what the group's row lacks, see {@code SavedQueue}. */
  public void save(StateOutput out) {
    out.number(lastPopMicros).number(lastAckMicros).number(defersFromMicros);
    saveTerms(out);
  }

  public void saveTerms(StateOutput out) {
    out.optional(terms, last -> out.number(last.openMax()).number(last.deferredBytesMax()));
  }

  /** Restores an unfinished seeding, with the storage quota that its backfill needs. */
  public void restoreSeeding(StateInput in) {
    wasSeeding = true;
    restoreTerms(in);
  }

  private void restoreTerms(StateInput in) {
    terms = in.optional(() -> MessageLimits.ordinary(in.integer()).deferring(in.number()));
  }

  public void restore(StateInput in) {
    lastPopMicros = in.number();
    lastAckMicros = in.number();
    defersFromMicros = in.number();
    restoreTerms(in);
  }

  // What other packages read.

  public String mode() {
    return mode;
  }

  public long subscribedFromMicros() {
    return subscribedFromMicros;
  }

  public boolean conflation() {
    return conflation;
  }

  public long lastPopMicros() {
    return lastPopMicros;
  }

  public long lastAckMicros() {
    return lastAckMicros;
  }

  public int unread() {
    return unread;
  }

  public Partition firstUnread() {
    return firstUnread;
  }

  public int fetching() {
    return fetching;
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

  public MessageLimits terms() {
    return terms;
  }

  public long defersFromMicros() {
    return defersFromMicros;
  }

  public Deletion deletion() {
    return deletion;
  }
}
