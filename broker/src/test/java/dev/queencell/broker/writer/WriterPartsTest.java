package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.VirtualClock;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.journal.Snapshot.StoredTime;
import dev.queencell.broker.writer.ack.AckCommand;
import dev.queencell.broker.writer.ack.FailedBatches;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.inbox.CommandMeters;
import dev.queencell.broker.writer.inbox.Inbox;
import dev.queencell.broker.writer.push.PushCommand;
import dev.queencell.broker.writer.queue.FormerIds;
import dev.queencell.broker.writer.span.Lease;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import dev.queencell.testsupport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import net.jqwik.api.Assume;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Test;

/** Unit tests of the writer's small helper classes, such as id generation, without a database. */
class WriterPartsTest {

  @Test
  void formerPartitionIdsLeaveMemorySevenDaysAfterTheirLastLoad() {
    var time = new VirtualClock(0, 1_000);
    var clock = new WriterClock(time, StoredTime.NONE);
    var accounting = new MemoryAccounting(1 << 20, _ -> false);
    var ids = new FormerIds(clock, accounting);
    var tenant = new UUID(1, 1);
    var former = new PartitionId(1, 1);
    var table = new FormerIds.Table();
    table.add(former, new PartitionId(3, 3));
    ids.load(tenant, table);
    time.advance(Duration.ofDays(1).toNanos());
    ids.unload(tenant);
    ids.load(tenant, table);

    clock.runDueWakeups(Duration.ofDays(8).toNanos() - 1);
    assertEquals(new PartitionId(3, 3), ids.present(tenant, former));
    assertEquals(former, ids.present(new UUID(2, 2), former));
    clock.runDueWakeups(Duration.ofDays(8).toNanos());
    assertEquals(former, ids.present(tenant, former));
    assertEquals(0, accounting.use().used());
  }

  @Test
  void mintedIdsAreUuidsOfVersionSevenAndDiffer() {
    var mint = new IdMint();
    var seen = new HashSet<UUID>();
    for (int i = 0; i < 10_000; i++) {
      var id = mint.next(1_764_000_000_000_000L);
      assertEquals(7, id.version());
      assertEquals(2, id.variant());
      assertTrue(seen.add(id));
    }
  }

  @Property
  void aPartitionIdNamesItsQueueAndItself(
      @ForAll @LongRange(min = 1, max = (1L << 48) - 1) long queue,
      @ForAll @LongRange(min = 1, max = (1L << 62) - 1) long partition) {
    var uuid = new PartitionId(queue, partition).toUuid();
    assertEquals(8, uuid.version());
    assertEquals(new PartitionId(queue, partition), PartitionId.parse(uuid.toString()));
  }

  @Test
  void whatIsNoUuidIsNoPartition() {
    assertNull(PartitionId.parse(""));
    assertNull(PartitionId.parse("x".repeat(36)));
  }

  @Property
  void aCanonicalUuidIsItsOwnKeyAndAnythingElseIsHashed(@ForAll long high, @ForAll long low) {
    // All zeros stand for "no key" where keys are stored.
    Assume.that((high | low) != 0);
    var id = new UUID(high, low);
    assertEquals(TransactionKey.of(id), TransactionKey.of(Slice.utf8(id.toString())));
    var upper = id.toString().toUpperCase(java.util.Locale.ROOT);
    if (!upper.equals(id.toString())) {
      assertNotEquals(TransactionKey.of(id), TransactionKey.of(Slice.utf8(upper)));
    }
  }

  @Test
  void theZeroUuidHasAKeyThatIsNotZero() {
    assertNotEquals(
        new TransactionKey(0, 0), TransactionKey.of(Slice.utf8(new UUID(0, 0).toString())));
  }

  @Property
  void aMintedIdBearsItsMarkAndItsTime(@ForAll @LongRange(min = 0, max = 1L << 52) long micros) {
    var key = TransactionKey.of(new IdMint().next(micros));
    assertTrue(IdMint.isMinted(key));
    assertEquals(micros / 1_000, IdMint.epochMs(key));
    assertFalse(IdMint.isMinted(new TransactionKey(key.high(), key.low() ^ 2)));
  }

  private static Lease leaseOf(String... keys) {
    var writer = new Frames.Writer(64);
    for (var key : keys) {
      writer.add(UUID.randomUUID(), Slice.utf8(key), null, null, Slice.utf8("1"), 0, null);
    }
    var lease = new Lease(UUID.randomUUID(), keys.length - 1, 0);
    lease.indexKeys(List.of(new Run(0, 0, writer.toBytes(), 0, keys.length, 1, 0, false, false)));
    return lease;
  }

  @Test
  void aLeaseFindsTheSmallestOffsetAboveTheCursor() {
    var lease = leaseOf("a", "b", "a", "c");
    assertEquals(0, lease.find(TransactionKey.of(Slice.utf8("a")), -1));
    assertEquals(2, lease.find(TransactionKey.of(Slice.utf8("a")), 0));
    assertEquals(3, lease.find(TransactionKey.of(Slice.utf8("c")), 0));
    assertEquals(-1, lease.find(TransactionKey.of(Slice.utf8("b")), 1));
    assertEquals(-1, lease.find(TransactionKey.of(Slice.utf8("z")), -1));
  }

  @Test
  void aLeaseFindsItsNextMessagesInOrderAndNoOthers() {
    var lease = leaseOf("a", "b", "a", "c");
    var offsets = new long[3];
    assertTrue(lease.findInOrder(keys("a", "b", "a"), -1, offsets));
    assertArrayEquals(new long[] {0, 1, 2}, offsets);
    assertTrue(lease.findInOrder(keys("b", "a", "c"), 0, offsets));
    assertFalse(lease.findInOrder(keys("a", "b", "c"), -1, offsets));
    assertFalse(lease.findInOrder(keys("b", "a", "c"), -1, offsets));
    assertFalse(lease.findInOrder(keys("a", "c", "c"), 1, offsets));
    assertFalse(lease.findInOrder(keys("c"), 3, offsets));
    assertArrayEquals(new long[] {1, 2, 3}, offsets);
  }

  private static TransactionKey[] keys(String... ids) {
    return Stream.of(ids).map(Slice::utf8).map(TransactionKey::of).toArray(TransactionKey[]::new);
  }

  @Test
  void aLargeLeaseFindsWhatASmallOneWould() {
    var keys = new String[500];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = "k" + i % 400;
    }
    var lease = leaseOf(keys);
    assertEquals(399, lease.find(TransactionKey.of(Slice.utf8("k399")), -1));
    assertEquals(50, lease.find(TransactionKey.of(Slice.utf8("k50")), 49));
    assertEquals(450, lease.find(TransactionKey.of(Slice.utf8("k50")), 50));
    assertEquals(-1, lease.find(TransactionKey.of(Slice.utf8("k50")), 450));
  }

  @Test
  void wakeupsFireInOrderAndCancelledOnesNever() {
    var wakeups = new Wakeups<String>();
    wakeups.at(30, 0, "late");
    wakeups.at(20, 0, "cancelled").cancel();
    wakeups.at(10, 0, "early");
    // Enough of them for several sweeps.
    for (int i = 0; i < 5_000; i++) {
      wakeups.at(i, 0, "cancelled").cancel();
    }
    assertEquals(10, wakeups.untilNext(0, 100));
    assertEquals("early", wakeups.takeDue(25));
    assertNull(wakeups.takeDue(25));
    assertEquals(5, wakeups.untilNext(25, 100));
    assertEquals("late", wakeups.takeDue(30));
    assertEquals(100, wakeups.untilNext(30, 100));
  }

  private static final class Item extends Command {
    final String name;

    Item(UUID tenant, String name) {
      this(tenant, name, 0);
    }

    Item(UUID tenant, String name, long bytes) {
      super(tenant, name.startsWith("pop") ? CommandKind.POP : CommandKind.MAINT);
      this.name = name;
      this.bytes = bytes;
    }

    @Override
    public void respond() {}

    @Override
    public void refuse(EngineUnavailableException why) {}
  }

  @Test
  void theWriterIsNotifiedOfABurstAtItsEndAndTakesAllOfIt() throws InterruptedException {
    var inbox = new Inbox(Host.system().clock(), new CommandMeters(), _ -> true, false);
    var taken = new ArrayList<Command>();
    var writer =
        Thread.ofPlatform()
            .start(() -> {
              try {
                inbox.gather(taken, Long.MAX_VALUE, 100, 1 << 20);
              } catch (InterruptedException e) {
                throw new IllegalStateException(e);
              }
            });
    Await.until("the writer waits", () -> writer.getState() == Thread.State.TIMED_WAITING);
    inbox.beginBurst();
    inbox.put(new Item(UUID.randomUUID(), "first"));
    // Had the writer been woken too early, it would have ended by now.
    assertFalse(writer.join(Duration.ofMillis(100)));
    inbox.put(new Item(UUID.randomUUID(), "second"));
    inbox.endBurst();
    writer.join();
    assertEquals(2, taken.size());
  }

  @Test
  void aCommitTakesOneLargeBodyOfATenantAndTheWorkOfTheOthers() throws InterruptedException {
    var inbox = new Inbox(Host.system().clock(), new CommandMeters(), _ -> true, false);
    var heavy = UUID.randomUUID();
    inbox.put(new Item(heavy, "large", 2 << 20));
    inbox.put(new Item(heavy, "next large", 2 << 20));
    inbox.put(new Item(UUID.randomUUID(), "modest", 100));
    var first = new ArrayList<Command>();
    inbox.gather(first, 0, 100, 8 << 20);
    assertEquals(
        List.of("large", "modest"), first.stream().map(command -> ((Item) command).name).toList());
    assertEquals(1, inbox.close().size());
  }

  @Test
  void aCommitTakesOneLargeBodyOfAllTenantsAndEverybodysSmallCommands()
      throws InterruptedException {
    var inbox = new Inbox(Host.system().clock(), new CommandMeters(), _ -> true, false);
    for (var name : List.of("a", "b", "c")) {
      var tenant = UUID.randomUUID();
      inbox.put(new Item(tenant, "large " + name, 2 << 20));
      inbox.put(new Item(tenant, "next " + name, 2 << 20));
      inbox.put(new Item(tenant, "last " + name, 100));
      inbox.put(new Item(tenant, "barrier " + name));
      inbox.put(new Item(tenant, "pop " + name));
    }
    inbox.put(new Item(UUID.randomUUID(), "light", 100));

    assertEquals(List.of("large a", "pop b", "pop c", "light", "pop a"), nextCommit(inbox));
    assertEquals(List.of("large b"), nextCommit(inbox));
    assertEquals(List.of("large c"), nextCommit(inbox));
    assertEquals(List.of("next a", "last a", "barrier a"), nextCommit(inbox));
  }

  private static List<String> nextCommit(Inbox inbox) throws InterruptedException {
    var taken = new ArrayList<Command>();
    inbox.gather(taken, 0, 100, 8 << 20);
    return taken.stream().map(command -> ((Item) command).name).toList();
  }

  @Test
  void anAcknowledgementPassesAFloodOfItsTenantsPushesWhichKeepTheirOrder()
      throws InterruptedException {
    var inbox = new Inbox(Host.system().clock(), new CommandMeters(), _ -> true, false);
    var tenant = UUID.randomUUID();
    var item = new PushItem("q", "p", null, null, Slice.of(new byte[100_000]));
    var pushes = new ArrayList<Command>();
    for (int i = 0; i < 200; i++) {
      pushes.add(new PushCommand(tenant, List.of(item), QueueCaps.NONE, new RepeatedPushes()));
      inbox.put(pushes.getLast());
    }
    var ack = new AckCommand(tenant, Grants.ALL, "g", null, List.of(), FailedBatches.NONE);
    inbox.put(ack);

    var taken = new ArrayList<Command>();
    inbox.gather(taken, 0, 4_096, 2 << 20);
    assertTrue(taken.remove(ack));
    taken.addAll(inbox.close());
    assertEquals(pushes, taken);
  }

  @Test
  void aFloodOfOneTenantDoesNotKeepAnotherWaiting() throws InterruptedException {
    var inbox = new Inbox(Host.system().clock(), new CommandMeters(), _ -> true, false);
    var flooding = UUID.randomUUID();
    for (int i = 0; i < 1_000; i++) {
      inbox.put(new Item(flooding, "flood" + i));
    }
    inbox.put(new Item(UUID.randomUUID(), "modest"));
    var first = new ArrayList<Command>();
    inbox.gather(first, 0, 100, Long.MAX_VALUE);
    assertTrue(first.stream().anyMatch(command -> ((Item) command).name.equals("modest")));
    assertEquals("flood0", ((Item) first.getFirst()).name);
    assertEquals(901, inbox.close().size());
    assertFalse(inbox.put(new Item(flooding, "too late")));
  }
}
