package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.share.Payer;
import dev.queencell.platform.Counts;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The queue of commands that wait for the writer thread. Each batch takes commands from all tenants
 * in round robin, so that one tenant's flood can't starve another's acknowledgement; {@link
 * TenantCommands} orders the commands of one tenant. Any thread may {@link #put}. The writer waits
 * in {@link #letAccumulate}, or during a commit in {@link #awaitEnough}, and then calls {@link
 * #gather}.
 *
 * <p>A <i>round</i> of turns ends at about 1 MiB of request bodies, and a batch usually has one
 * round ({@link #roundsAllowed}). The batch then takes the small commands of every tenant too, so
 * these wait for one commit, however many tenants send large bodies. The commands of an unloaded
 * tenant are <i>held</i> here, in order, until the tenant is loaded.
 *
 * <p>This is not a {@code FairQueue}, because a turn takes many commands, a tenant's commands may
 * overtake its pushes, and every request passes here. The HTTP server bounds its memory, by
 * admitting request bodies under one byte budget.
 */
public final class Inbox {
  private static final int TURN_COMMANDS = 64;

  private static final long TURN_BYTES = 256 * 1024;

  /** A larger round would save little by sharing the commit, and lengthen everybody's wait. */
  private static final long ROUND_BYTES = 1024 * 1024;

  private static final int ROUNDS_ALONE = 4;

  /** A tenant is alone once no other has sent a command for so long. */
  private static final long ALONE_AFTER_NANOS = 10_000_000_000L;

  /** What each tenant may add to a commit that is full of other bodies. */
  private static final long SMALL_BYTES = 16 * 1024;

  /** So many waiting commands end a pause: a commit's fixed cost is small beside their rows. */
  private static final int ENOUGH_COMMANDS = 128;

  private static final long ENOUGH_BYTES = 512 * 1024;

  /** The fewest that end {@code awaitEnough}, as those that come later miss the next commit. */
  private static final int OVERLAP_COMMANDS_MIN = 16;

  /** How long {@code expedite} lasts. A consumer that takes longer to return would gain little. */
  private static final long EXPEDITE_NANOS = 20_000_000;

  private final Clock clock;
  private final CommandMeters meters;
  private final boolean hasJournalThread; // Another thread writes the commits.

  /** Tested before each turn: whether the writer can take the tenant's commands now. */
  private final Predicate<UUID> admits;

  private final ReentrantLock lock = new ReentrantLock();
  private final Unlock unlock = lock::unlock;
  private final Condition writerWakeup = lock.newCondition();
  private final Map<UUID, TenantCommands> byTenant = new HashMap<>(); // has no empty queue
  private final ArrayDeque<UUID> turns = new ArrayDeque<>(); // the keys of byTenant, next first

  /** The commands of tenants that were not admitted; not in the counts until {@link #resume}. */
  private final Map<UUID, TenantCommands> held = new LinkedHashMap<>();

  /** For each lagging tenant: until when its pops and acknowledgements end a pause early. */
  private final Map<UUID, Long> expedited = new HashMap<>();

  private UUID lastTenant; // the sender of the latest command; null before the first
  private long aloneFromNanos; // from when lastTenant counts as alone
  private int commands; // This and the bytes count what is in byTenant.
  private long bytes;
  private long lastWriteNanos; // when the last push or acknowledgement came
  private boolean urgent; // A waiting command must not wait for the pace.
  private boolean hasPush; // This and hasAck: whether one has come since the last batch.
  private boolean hasAck;

  /** What the writer waits for; null while it does not wait. Producers test it too. */
  private BooleanSupplier endsWait;

  private boolean closed;
  private boolean woken; // set by wake, until the next batch

  private int openBursts;

  /** Releases the inbox's lock at the end of a {@code try} block. */
  private interface Unlock extends AutoCloseable {
    @Override
    void close();
  }

  public Inbox(
      Clock clock, CommandMeters meters, Predicate<UUID> admits, boolean hasJournalThread) {
    this.clock = clock;
    this.admits = admits;
    this.meters = meters;
    this.hasJournalThread = hasJournalThread;
    this.aloneFromNanos = clock.nanoTime();
  }

  /** Appends a command to its tenant's queue; false once the inbox is closed. */
  public boolean put(Command command) {
    try (var _ = locked()) {
      if (closed) {
        return false;
      }
      meters.countArrived(command, clock.nanoTime());
      noteSender(command);
      if (!held.isEmpty() && held.containsKey(command.tenant)) {
        held.get(command.tenant).add(command);
        return true;
      }
      var queue = byTenant.get(command.tenant);
      if (queue == null) {
        queue = new TenantCommands();
        byTenant.put(command.tenant, queue);
        turns.add(command.tenant);
      }
      queue.add(command);
      bytes += command.bytes;
      commands++;
      noteUrgency(command);
      if (openBursts == 0 && shouldWakeWriter()) {
        writerWakeup.signal();
      }
      return true;
    }
  }

  private Unlock locked() {
    lock.lock();
    return unlock;
  }

  private void noteSender(Command command) {
    if (command.tenant.equals(lastTenant) || command.tenant.equals(Payer.BROKER_ITSELF)) {
      return;
    }
    if (lastTenant != null) {
      aloneFromNanos = command.arrivedNanos + ALONE_AFTER_NANOS;
    }
    lastTenant = command.tenant;
  }

  private void noteUrgency(Command command) {
    if (command.kind == CommandKind.PUSH || command.kind == CommandKind.ACK) {
      lastWriteNanos = command.arrivedNanos;
    }
    if (command.kind == CommandKind.MAINT) {
      urgent = true;
    } else if (command.kind == CommandKind.PUSH) {
      hasPush = true;
    } else {
      hasAck |= command.kind == CommandKind.ACK;
      var untilNanos = expedited.get(command.tenant);
      boolean isExpedited = untilNanos != null && command.arrivedNanos - untilNanos < 0;
      urgent |= isExpedited;
    }
  }

  private boolean shouldWakeWriter() {
    return endsWait != null && endsWait.getAsBoolean();
  }

  private boolean mustCommitNow() {
    return urgent || commands >= ENOUGH_COMMANDS || bytes >= ENOUGH_BYTES || woken || closed;
  }

  /** Helps lagging consumers catch up: for a while, their tenants' pops and acks end any pause. */
  public void expedite(Set<UUID> tenants, long nanoTime) {
    if (tenants.isEmpty()) {
      return;
    }
    try (var _ = locked()) {
      expedited.values().removeIf(untilNanos -> nanoTime - untilNanos >= 0);
      tenants.forEach(tenant -> expedited.put(tenant, nanoTime + EXPEDITE_NANOS));
    }
  }

  /**
   * Lets commands accumulate for as long as the pace requires; urgent or enough commands end the
   * wait early. Everything waits during its first part, and only acknowledgements during the rest.
   */
  public void letAccumulate(CommitPace pace) throws InterruptedException {
    long start = clock.nanoTime();
    long ackWaitNanos = pace.waitNanos(start);
    if (ackWaitNanos == 0) {
      return;
    }
    long deliveryWaitNanos = pace.deliveryWaitNanos(start);
    lock.lockInterruptibly();
    try {
      awaitUntil(this::mustCommitNow, deliveryWaitNanos);
      awaitUntil(() -> needsDelivery() || mustCommitNow(), ackWaitNanos - deliveryWaitNanos);
      long end = clock.nanoTime();
      // The pace stops pausing if pauses gather nothing. One that ended early is no evidence.
      boolean cutShort = deliveryWaitNanos == 0 && end - start < ackWaitNanos / 2;
      if (!mustCommitNow() && !cutShort) {
        pace.waited(start, end, commands, lastWriteNanos);
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Whether a push waits, or a pop and no acknowledgement. A pop that comes with one is usually a
   * consumer's next, which would find nothing and park, so it is not worth an early commit.
   */
  private boolean needsDelivery() {
    return hasPush || (commands > 0 && !hasAck);
  }

  private void awaitUntil(BooleanSupplier isOver, long nanosMax) throws InterruptedException {
    endsWait = isOver;
    try {
      long left = nanosMax;
      while (left > 0 && !isOver.getAsBoolean()) {
        left = writerWakeup.awaitNanos(left);
      }
    } finally {
      endsWait = null;
    }
  }

  /**
   * Waits until the commit under way {@code hasEnded}, or about as many commands wait as it
   * carries. Under steady traffic that is just in time for the next commit.
   */
  public void awaitEnough(int carriedCommands, BooleanSupplier hasEnded)
      throws InterruptedException {
    lock.lockInterruptibly();
    try {
      int awaitedCommands = Math.clamp(carriedCommands, OVERLAP_COMMANDS_MIN, ENOUGH_COMMANDS);
      endsWait = () -> commands >= awaitedCommands || bytes >= ENOUGH_BYTES;
      while (!endsWait.getAsBoolean() && !hasEnded.getAsBoolean()) {
        writerWakeup.await();
      }
    } finally {
      endsWait = null;
      lock.unlock();
    }
  }

  /** Wakes a writer that waits in {@link #awaitEnough}, to test {@code hasEnded} again. */
  public void commitEnded() {
    try (var _ = locked()) {
      writerWakeup.signal();
    }
  }

  /** Begins a burst of commands that should share a commit: only its end wakes the writer. */
  public void beginBurst() {
    try (var _ = locked()) {
      openBursts++;
    }
  }

  public void endBurst() {
    try (var _ = locked()) {
      openBursts = Counts.add(openBursts, -1, "open bursts");
      // Other bursts may still be open, but a command waits only for its own burst.
      if (shouldWakeWriter()) {
        writerWakeup.signal();
      }
    }
  }

  /**
   * Moves a batch to the empty list {@code into}; {@code bytesMax} bounds only the small commands
   * after the rounds. Waits for a first command until {@code waitNanos} pass, or a {@link #wake}.
   */
  public void gather(List<Command> into, long waitNanos, int commandsMax, long bytesMax)
      throws InterruptedException {
    lock.lockInterruptibly();
    try {
      awaitUntil(() -> !turns.isEmpty() || closed || woken, waitNanos);
      woken = false;
      long now = clock.nanoTime();
      long roundsBytesMax = roundsAllowed(now) * ROUND_BYTES;
      long taken = 0;
      int batchRounds = 0;
      while (canTakeTurn(into, commandsMax) && taken < roundsBytesMax) {
        taken += takeRound(into, commandsMax);
        batchRounds++;
      }
      takeSmall(into, commandsMax, bytesMax);
      for (var command : into) {
        commands = Counts.add(commands, -1, "commands in the inbox");
        bytes = Counts.add(bytes, -command.bytes, "bytes in the inbox");
        meters.countAdmitted(command, batchRounds, now);
      }
      urgent = commands > 0; // What did not fit goes next, without a pause.
      hasPush = false;
      hasAck = false;
    } finally {
      lock.unlock();
    }
  }

  /**
   * A larger commit raises throughput where the writer decides the next commit meanwhile, but
   * everybody waits longer for it. So only a tenant that is alone gets more than one round.
   */
  private int roundsAllowed(long nanoTime) {
    return hasJournalThread && nanoTime - aloneFromNanos >= 0 ? ROUNDS_ALONE : 1;
  }

  private boolean canTakeTurn(List<Command> into, int commandsMax) {
    return !turns.isEmpty() && into.size() < commandsMax;
  }

  private long takeRound(List<Command> into, int commandsMax) {
    long taken = 0;
    while (canTakeTurn(into, commandsMax) && taken < ROUND_BYTES) {
      taken += takeTurn(into, commandsMax);
    }
    return taken;
  }

  private long takeTurn(List<Command> into, int commandsMax) {
    var tenant = turns.remove();
    var queue = byTenant.get(tenant);
    if (!admits.test(tenant)) {
      held.put(tenant, byTenant.remove(tenant));
      addToCounts(queue, -1);
      return 0;
    }
    long taken = 0;
    int end = Math.min(into.size() + TURN_COMMANDS, commandsMax);
    while (!queue.isEmpty() && taken < TURN_BYTES && into.size() < end) {
      var command = queue.remove();
      into.add(command);
      taken += command.bytes;
    }
    endTurn(tenant, queue);
    return taken;
  }

  /** Takes small commands of all tenants, who share the room left evenly, and keep their places. */
  private void takeSmall(List<Command> into, int commandsMax, long bytesMax) {
    long taken = 0;
    for (int left = turns.size(); left > 0; left--) {
      var tenant = turns.remove();
      var queue = byTenant.get(tenant);
      if (into.size() < commandsMax && taken < bytesMax && admits.test(tenant)) {
        taken += queue.pollSmall(into, Math.ceilDiv(commandsMax - into.size(), left), SMALL_BYTES);
      }
      endTurn(tenant, queue);
    }
  }

  private void endTurn(UUID tenant, TenantCommands queue) {
    if (queue.isEmpty()) {
      byTenant.remove(tenant);
    } else {
      turns.add(tenant);
    }
  }

  private void addToCounts(TenantCommands queue, int sign) {
    var all = new ArrayList<Command>();
    queue.addAllTo(all);
    commands += sign * all.size();
    bytes += sign * all.stream().mapToLong(command -> command.bytes).sum();
  }

  /** Gives a tenant that was not admitted its next turn. For the writer's thread. */
  public void resume(UUID tenant) {
    try (var _ = locked()) {
      var queue = held.remove(tenant);
      if (queue != null) {
        byTenant.put(tenant, queue);
        turns.add(tenant);
        addToCounts(queue, 1);
        urgent = true;
      }
    }
  }

  /** Whether commands of a tenant wait for its turn; held ones don't count. */
  public boolean hasTurn(UUID tenant) {
    try (var _ = locked()) {
      return byTenant.containsKey(tenant);
    }
  }

  public void wake() {
    try (var _ = locked()) {
      woken = true;
      writerWakeup.signal();
    }
  }

  public List<Command> close() {
    try (var _ = locked()) {
      closed = true;
      var left = new ArrayList<Command>();
      byTenant.values().forEach(queue -> queue.addAllTo(left));
      held.values().forEach(queue -> queue.addAllTo(left));
      held.clear();
      left.forEach(meters::countRefused);
      byTenant.clear();
      turns.clear();
      commands = 0;
      bytes = 0;
      writerWakeup.signal();
      return left;
    }
  }

  public boolean isEmpty() {
    try (var _ = locked()) {
      return commands == 0;
    }
  }

  public long bytes() {
    try (var _ = locked()) {
      return bytes;
    }
  }
}
