package dev.queencell.platform.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class FairQueueTest {
  private record Item(int tenant, int number) {}

  private static FairQueue<Character, String> queueOf(String... items) {
    var queue = new FairQueue<Character, String>(item -> item.charAt(0));
    List.of(items).forEach(queue::add);
    return queue;
  }

  @Property(tries = 200)
  void everyTenantIsServedOnceInEachRound(@ForAll List<@IntRange(max = 5) Integer> tenants) {
    var queue = new FairQueue<Integer, Item>(Item::tenant);
    var added = new ArrayList<Item>();
    var counts = new int[6];
    tenants.forEach(tenant -> added.add(new Item(tenant, counts[tenant]++)));
    added.forEach(queue::add);
    added.sort(
        Comparator.comparingInt(Item::number)
            .thenComparingInt(item -> tenants.indexOf(item.tenant)));

    for (var expected : added) {
      assertEquals(expected, queue.peek());
      assertEquals(expected, queue.peek(_ -> true));
      assertEquals(expected, queue.poll(_ -> true));
    }
    assertTrue(queue.isEmpty());
    assertFalse(tenants.stream().anyMatch(queue::waits));
  }

  @Test
  void aNewcomerWaitsBehindTheTenantsThatWaitAlready() {
    var queue = queueOf("a1", "a2", "a3");
    queue.poll(_ -> true);
    queue.add("b1");

    assertEquals(List.of("a2", "b1"), queue.heads());
  }

  @Test
  void aTenantThatIsPassedOverKeepsItsPlace() {
    var queue = queueOf("a1", "a2", "b1", "b2", "c1");

    assertNull(queue.poll(item -> item.endsWith("2")));
    assertEquals("b1", queue.poll(item -> !item.equals("a1")));
    assertEquals(List.of("a1", "c1", "b2"), queue.heads());
    assertEquals("a2", queue.pollOvertaking(item -> item.endsWith("2")));
    assertEquals(List.of("c1", "b2", "a1"), queue.heads());
  }

  @Test
  void removedItemsUseUpNoTurn() {
    var queue = queueOf("a1", "a2", "b1", "c1", "c2", "d3");

    assertTrue(queue.remove("b1"));
    assertFalse(queue.remove("b1"));
    assertEquals(List.of("a1", "c1", "d3"), queue.removeAll(item -> !item.endsWith("2")));
    assertEquals(List.of("a2", "c2"), queue.heads());
    assertEquals(2, queue.size());
    assertFalse(queue.waits('d'));
  }
}
