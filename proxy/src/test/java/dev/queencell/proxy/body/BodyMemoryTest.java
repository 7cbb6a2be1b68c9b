package dev.queencell.proxy.body;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.HttpProblem;
import dev.queencell.testsupport.Await;
import java.io.ByteArrayInputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class BodyMemoryTest {
  private static final long BYTES = 1024 * 1024;

  private final BodyMemory memory = new BodyMemory(BYTES, () -> 2 * BYTES);

  private static byte[] bytes(int length) {
    var bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  @Test
  void aBodyOfAnySizeIsReadWholeAndGivesItsMemoryBack() throws Exception {
    for (int length : new int[] {0, 1, 16_384, 16_385, 700_000, 5_000_000}) {
      var body = bytes(length);
      for (long announced : new long[] {length, -1}) {
        try (var share = memory.share("a")) {
          var in = new ByteArrayInputStream(body);
          assertArrayEquals(body, memory.read(in, announced, 5_000_000, share));
        }
        assertEquals(BYTES, memory.freeBytes());
      }
    }
  }

  @Test
  void aBodyOfTheAvailableSizeNeedsNoWaitBesideOneThatHoldsTheOverflow() throws Exception {
    var small = new BodyMemory(BYTES, () -> 0, 0);
    assertEquals(Long.MAX_VALUE, small.availableBytes("b"));
    try (var hanging = small.share("a");
        var other = small.share("b")) {
      small.read(new ByteArrayInputStream(bytes(2_000_000)), 2_000_000, 0, hanging);
      var body = bytes(Math.toIntExact(small.availableBytes("b")));
      assertTrue(body.length > BYTES / 4);
      assertArrayEquals(body, small.read(new ByteArrayInputStream(body), body.length, 0, other));
    }
  }

  @Test
  void aBodyThatIsPassedOnCountsForItsNewTenant() {
    long modest = BYTES / 10;
    try (var large = memory.share("large");
        var passed = memory.share("unverified");
        var next = memory.share("unverified");
        var own = memory.share("a")) {
      assertTrue(large.tryTake(BYTES * 3 / 4) && passed.tryTake(modest));
      assertFalse(next.tryTake(modest));
      passed.passTo("a");
      assertFalse(own.tryTake(modest));
      assertTrue(next.tryTake(modest));
    }
    assertEquals(BYTES, memory.freeBytes());
  }

  @Test
  void aBodyThatWasNotAnnouncedHoldsNoMoreThanItsLength() throws Exception {
    var large = new BodyMemory(8 * BYTES, () -> 16 * BYTES);
    try (var share = large.share("a")) {
      var body = bytes(1_200_000);
      assertArrayEquals(body, large.read(new ByteArrayInputStream(body), -1, 4 * BYTES, share));
      assertEquals(8 * BYTES - 1_200_000, large.freeBytes());
    }
    assertEquals(8 * BYTES, large.freeBytes());
  }

  @Test
  void ofOneThatIsTooLongOnlyEnoughIsReadToDetectIt() throws Exception {
    try (var share = memory.share("a")) {
      var in = new ByteArrayInputStream(bytes(100_000));
      assertEquals(50_001, memory.read(in, -1, 50_000, share).length);
      assertEquals(49_999, in.available());
    }
  }

  @Test
  void whoAnnouncesMuchAndSendsLittleHoldsLittle() throws Exception {
    try (var out = new PipedOutputStream();
        var in = new PipedInputStream(out, 64 * 1024);
        var share = memory.share("a")) {
      var whole = bytes(16 * 1024 * 1024);
      var read = new CompletableFuture<byte[]>();
      Thread.ofVirtual()
          .start(() -> {
            try {
              read.complete(memory.read(in, whole.length, whole.length, share));
            } catch (Exception e) {
              read.completeExceptionally(e);
            }
          });
      out.write(whole, 0, 17_000);
      out.flush();
      try (var other = memory.share("b")) {
        assertTrue(other.tryTake(BYTES * 3 / 4));
      }
      out.write(whole, 17_000, whole.length - 17_000);
      assertArrayEquals(whole, read.get());
    }
  }

  @Test
  void whenAllIsTakenOneBodyAtATimeGoesOnAllTheSame() throws Exception {
    var first = memory.share("a");
    try (var all = memory.share("a");
        var second = memory.share("a")) {
      assertTrue(all.tryTake(BYTES * 3 / 4));
      assertFalse(second.tryTake(20_000));
      var body = bytes(3_000_000);
      var in = new ByteArrayInputStream(body);
      assertArrayEquals(body, memory.read(in, body.length, body.length, first));
      var waiting = new CompletableFuture<byte[]>();
      Thread.ofVirtual()
          .start(() -> {
            try {
              var again = new ByteArrayInputStream(body);
              waiting.complete(memory.read(again, body.length, body.length, second));
            } catch (Exception e) {
              waiting.completeExceptionally(e);
            }
          });
      first.close();
      assertArrayEquals(body, waiting.get());
    }
    assertEquals(BYTES, memory.freeBytes());
  }

  @Test
  void aBodyInTheOverflowHoldsUpItsOwnTenantAlone() throws Exception {
    var impatient = new BodyMemory(BYTES, () -> 2 * BYTES, 1);
    var body = bytes((int) BYTES);
    try (var slow = impatient.share("a");
        var behind = impatient.share("a");
        var tooLarge = impatient.share("b");
        var other = impatient.share("c")) {
      // The first bytes of an upload whose rest is yet to come.
      impatient.read(new ByteArrayInputStream(body, 0, 200_000), BYTES, BYTES, slow);

      assertThrows(HttpProblem.class, () -> behind.take(BYTES));
      assertThrows(HttpProblem.class, () -> tooLarge.take(2 * BYTES));
      assertArrayEquals(body, impatient.read(new ByteArrayInputStream(body), BYTES, BYTES, other));
    }
    try (var largest = impatient.share("b")) {
      largest.take(3 * BYTES);
    }
  }

  @Test
  void aTenantThatCameDuringAnothersLargestBodyGoesOnNext() throws Exception {
    var first = memory.share("a");
    first.take(2 * BYTES);
    var order = new CopyOnWriteArrayList<String>();
    var threads = new ArrayList<Thread>();
    for (var tenant : List.of("a", "b")) {
      Runnable upload =
          () -> {
            try (var share = memory.share(tenant)) {
              share.take(2 * BYTES);
              order.add(tenant);
            }
          };
      var thread = Thread.ofPlatform().daemon().start(upload);
      Await.until("the body waits", () -> thread.getState() == Thread.State.TIMED_WAITING);
      threads.add(thread);
    }

    first.close();
    for (var thread : threads) {
      thread.join();
    }
    assertEquals(List.of("b", "a"), order);
  }

  @Test
  void aTenantThatHoldsAllItMayLeavesCapacityForAnother() throws Exception {
    try (var stalled = memory.share("heavy");
        var more = memory.share("heavy");
        var quiet = memory.share("quiet")) {
      assertTrue(stalled.tryTake(BYTES * 3 / 4));
      assertFalse(more.tryTake(20_000));
      var body = bytes(60_000);
      assertArrayEquals(body, memory.read(new ByteArrayInputStream(body), 60_000, BYTES, quiet));
      assertEquals(BYTES / 4 - body.length, memory.freeBytes());
    }
  }

  @Test
  void tenantsWhoseUploadsStallEachLeaveHalfOfTheRest() {
    for (int tenant = 1; tenant <= 6; tenant++) {
      var stalled = memory.share("heavy " + tenant);
      while (stalled.tryTake(4_096)) {
        stalled = memory.share("heavy " + tenant);
      }
      assertEquals(BYTES >> tenant, memory.freeBytes());
    }
    assertTrue(memory.share("quiet").tryTake(BYTES >> 6));
  }

  @Test
  void aWaitThatEndsIs503WithRetryAfter() {
    var impatient = new BodyMemory(BYTES, () -> 2 * BYTES, 1);
    try (var first = impatient.share("a");
        var second = impatient.share("a")) {
      first.take(2 * BYTES);
      var refusal = assertThrows(HttpProblem.class, () -> second.take(2 * BYTES));
      assertEquals(503, refusal.status());
      assertEquals(1, refusal.retryAfterSeconds());
    }
  }
}
