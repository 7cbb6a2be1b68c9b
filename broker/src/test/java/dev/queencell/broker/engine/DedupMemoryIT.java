package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.RunsAlone;
import dev.queencell.testsupport.TestDatabase;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Measures the heap that deduplication uses when its memory budget is full. */
@Timeout(300)
@RunsAlone
class DedupMemoryIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final int BUDGET_BYTES = 2 << 20;
  private static final int PARTITIONS = 15_000;
  private static final String LONG = "k".repeat(300);

  /** The classes that windows and their index can consist of. */
  private static final Pattern STRUCTURE =
      Pattern.compile("\\[[JI]|.*dev\\.queencell\\..*|.*java\\.util\\.(Linked)?Hash.*");

  @Test
  void partitionsOfOneKeyEachKeepTheBudget() {
    long bare = weigh(0, PARTITIONS, PARTITIONS);
    assertFull(weigh(BUDGET_BYTES, PARTITIONS, PARTITIONS) - bare);
  }

  @Test
  void largeWindowsOfLongKeysKeepTheBudget() {
    assertFull(weigh(BUDGET_BYTES, 10, 45_000));
  }

  private static void assertFull(long bytes) {
    System.out.printf("a budget of %d bytes holds %d%n", BUDGET_BYTES, bytes);
    assertTrue(bytes > BUDGET_BYTES * 0.3 && bytes < BUDGET_BYTES * 1.3, bytes + " bytes");
  }

  /** The heap that a queue gives back when it is deleted. */
  private static long weigh(long dedupBytes, int partitions, int keys) {
    try (var cell = new EngineFixture(DATABASE, 1, dedupBytes)) {
      var leaving = new ArrayList<WeakReference<?>>();
      for (int from = 0; from < keys; from += 1_000) {
        var items = new ArrayList<PushItem>();
        for (int i = from; i < from + 1_000; i++) {
          items.add(
              new PushItem("q", "p" + i % partitions, Slice.utf8(LONG + i), null, Slice.utf8("1")));
        }
        leaving.add(new WeakReference<>(cell.engine.push(TENANT, items)));
      }
      assertEquals(Status.DUPLICATE, cell.pushWithId("q", "p0", LONG + 0, "again").status());
      cell.neighbour.push("q", "p0");
      var full = liveBytesWithout(leaving);
      leaving.add(WriterMemory.weakQueue(cell.engine.calls(), TENANT, "q"));
      cell.engine.deleteQueue(TENANT, "q");
      var empty = liveBytesWithout(leaving);
      assertTrue(
          full.get(false) - empty.get(false) < (long) keys * LONG.length(),
          "the ids' texts are kept");
      return full.get(true) - empty.get(true);
    }
  }

  /**
   * The bytes of live objects, of the structure (true) and of texts (false). The used heap would
   * also count the allocation buffers of threads, which can be as large as this budget.
   */
  private static Map<Boolean, Long> liveBytes() {
    try {
      var histogram =
          (String)
              ManagementFactory.getPlatformMBeanServer()
                  .invoke(
                      new ObjectName("com.sun.management:type=DiagnosticCommand"),
                      "gcClassHistogram",
                      new Object[] {null},
                      new String[] {String[].class.getName()});
      return histogram
          .lines()
          .map(line -> line.strip().split(" +", -1))
          .filter(row -> row[0].endsWith(":"))
          .filter(row -> row[3].equals("[B") || STRUCTURE.matcher(row[3]).matches())
          .collect(
              Collectors.partitioningBy(
                  row -> !row[3].equals("[B"),
                  Collectors.summingLong(row -> Long.parseLong(row[2]))));
    } catch (JMException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Measures the heap once some objects are collected; the timeout watcher briefly retains
   * responses.
   */
  private static Map<Boolean, Long> liveBytesWithout(List<WeakReference<?>> leaving) {
    Await.until(
        "the objects are collected",
        () -> {
          System.gc();
          return leaving.stream().allMatch(object -> object.refersTo(null));
        });
    return liveBytes();
  }
}
