package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.writer.queue.GroupCursor;
import java.util.UUID;

/**
 * The delivery state of an open message. Times are those of the {@code WriterClock}. State, lease
 * and due time place it in its {@link OpenMessages}, and then change only through its cursor.
 */
final class OpenMessage {
  enum State {
    NEW, // Chosen by a pop or a look-ahead, and not open yet.
    /** A consumer holds the message until it is due. */
    LEASED,
    /** The message waits until it is due, after a failure or for its own delay. */
    WAITING,
    /** The next pop may take the message. */
    VISIBLE,
    /** Its last allowed lease has expired; the message is being read to become a dead letter. */
    SPENT,
    CLOSED // The open commit deletes its row.
  }

  enum Stored {
    NOWHERE,
    /** Its first lease is in the {@code LeaseLog}. Any change but its end gives it a row. */
    IN_LOG,
    IN_ROW
  }

  /** The {@link #leaseSize} of a message whose call was cut. */
  static final int CUT = -2;

  /** The {@link #leaseSize} of a message to which an SQS call has given a deadline of its own. */
  static final int APART = -1;

  final long offset;
  final long keyHigh; // The two halves of the key of its transaction id.
  final long keyLow;

  final long createdAtMicros; // The creation time of the message's segment.

  long openedAtMicros; // When it was first leased or set aside.
  private State state = State.NEW;

  long dueMicros; // When its lease or its wait ends.

  /** The last lease, also after its expiry; null when its consumer has given the message up. */
  UUID leaseId;

  long leasedAtMicros; // When a pop last took the message; 0 for never.

  long firstDeliveredMicros; // 0 until a consumer has had the message.

  int deliveries; // The attempts: all deliveries but those that were given back or postponed.

  int failures; // The failures that count towards retryLimit.

  int copyBytes; // The size of the copy in its row; 0 without a copy.

  boolean deferred; // Its row says that it is deferred, and does so until the message changes.

  int unanswered; // Leases in a row that have expired.

  boolean alone; // Each pop that takes the message takes no other: it may have made a batch fail.

  boolean returned; // It was leased before. Set only by OpenMessages, which sorts by this.

  /** Who popped, and the number of that pop; null and 0 after a crash, since no row has them. */
  Caller holder;

  long popNumber;

  int leaseSize; // The number of messages in the lease; 0 for unknown, or APART or CUT.

  Stored stored = Stored.NOWHERE;

  boolean dirty; // The open commit writes or deletes the row.

  OpenMessage(long offset, TransactionKey key, long createdAtMicros) {
    this.offset = offset;
    this.keyHigh = key.high();
    this.keyLow = key.low();
    this.createdAtMicros = createdAtMicros;
  }

  /** Loads a message from its row. A waiting message becomes visible by its cursor's wakeup. */
  OpenMessage(OpenRow row) {
    this(row.offset(), new TransactionKey(row.keyHigh(), row.keyLow()), row.createdAtMicros());
    boolean hasLease = row.leaseHigh() != 0 || row.leaseLow() != 0;
    openedAtMicros = row.openedAtMicros();
    become(row.leased() ? State.LEASED : State.WAITING);
    dueMicros = row.dueAtMicros();
    leaseId = hasLease || row.leased() ? new UUID(row.leaseHigh(), row.leaseLow()) : null;
    leasedAtMicros = row.leasedAtMicros();
    firstDeliveredMicros = row.firstDeliveredMicros();
    deliveries = row.deliveries();
    failures = row.failures();
    copyBytes = row.copyBytes();
    deferred = row.deferred();
    unanswered = row.unanswered();
    leaseSize = row.leaseSize();
    alone = row.alone();
    stored = Stored.IN_ROW;
  }

  State state() {
    return state;
  }

  /**
   * Changes the state; a message in an {@link OpenMessages} must be unlisted first. A change that
   * no rule makes throws, so that the writer commits nothing and loads its state anew.
   */
  void become(State next) {
    boolean allowed =
        switch (state) {
          case NEW -> next == State.LEASED || next == State.WAITING;
          case LEASED -> next != State.NEW;
          case VISIBLE -> next != State.NEW && next != State.SPENT;
          // An acknowledgement without a lease, or a seek, may still act on these.
          case WAITING, SPENT ->
              next == State.VISIBLE || next == State.WAITING || next == State.CLOSED;
          case CLOSED -> false;
        };
    if (!allowed) {
      throw new IllegalStateException(
          "offset %d can't go from %s to %s".formatted(offset, state, next));
    }
    state = next;
  }

  boolean hasKey(TransactionKey key) {
    return keyHigh == key.high() && keyLow == key.low();
  }

  /** Whether the message was never delivered, and waits until this time or longer. */
  boolean isScheduledAfter(long micros) {
    return state == State.WAITING && !wasDelivered() && dueMicros >= micros;
  }

  /** Since when the message waits for a consumer; {@code mayBeDelayed} if its queue has delays. */
  long sinceMicros(boolean mayBeDelayed) {
    if (deliveries == 0) {
      return Math.max(createdAtMicros, dueMicros); // A delay is no lag.
    }
    // The end of its delay is not kept, so the first delivery stands in for it.
    return mayBeDelayed ? Math.max(createdAtMicros, firstDeliveredMicros) : createdAtMicros;
  }

  void delivered(long nowMicros) {
    firstDeliveredMicros = deliveries == 0 ? nowMicros : firstDeliveredMicros;
    deliveries = Math.max(deliveries, deliveries + 1); // Stops short of an overflow.
  }

  /** Whether a consumer has had the message, even if it has only postponed it. */
  boolean wasDelivered() {
    return deliveries > 0 || firstDeliveredMicros != 0;
  }

  /** Takes back the last delivery, which the consumer never began. */
  void givenBack() {
    deliveries = Math.max(0, deliveries - 1);
    firstDeliveredMicros = deliveries == 0 ? 0 : firstDeliveredMicros;
  }

  /** Takes back the attempt under way, if any. Its consumer has responded, so has not crashed. */
  void uncountAttempt() {
    deliveries = state == State.LEASED ? Math.max(0, deliveries - 1) : deliveries;
    unanswered = 0;
  }

  /** Whether the message is leased for a call that was cut; see {@link MessageCursor#cut}. */
  boolean isCut() {
    return state == State.LEASED && leaseSize == CUT;
  }

  void forgetDeliveries() {
    leasedAtMicros = 0;
    firstDeliveredMicros = 0;
    deliveries = 0;
    failures = 0;
    unanswered = 0;
    alone = false;
  }

  /** Whether the message's lease is live. It ends at its deadline, even before the wakeup fires. */
  boolean isHeld(long nowMicros) {
    return state == State.LEASED && dueMicros > nowMicros;
  }

  /** A spent message is stored as leased, so that a restarted writer sees the same expiry. */
  OpenRow toRow(GroupCursor cursor) {
    return new OpenRow(
        cursor.partition.id,
        cursor.group.id,
        offset,
        keyHigh,
        keyLow,
        createdAtMicros,
        openedAtMicros,
        leaseId == null ? 0 : leaseId.getMostSignificantBits(),
        leaseId == null ? 0 : leaseId.getLeastSignificantBits(),
        state == State.LEASED || state == State.SPENT,
        leasedAtMicros,
        dueMicros,
        deliveries,
        failures,
        firstDeliveredMicros,
        copyBytes,
        deferred,
        unanswered,
        leaseSize,
        alone);
  }
}
