package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.store.Caller;
import dev.queencell.broker.store.Rows.PagingRow;
import dev.queencell.broker.writer.calls.GroupCalls;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Loads a queue's binary states in the formats of release 0.6. That release stored these bytes
 * after the same simulated calls.
 */
class EarlierFormatsTest extends PagingFixture {
  private static final long QUEUE_ID = 1;
  private static final long PUSHED = 1_800_000_060_000_000L;
  private static final long[] PAGING_TIMES = {
    0, PUSHED, PUSHED, PUSHED, -1, -1, PUSHED, 0, PUSHED + 1, -1, -1, -1, -1
  };
  private static final String PAGING_STATE =
      "0c0200106f726465722d313926262626fc5912121200bc2a040c70686f6e6573000000000000000000000000"
          + "0e62696c6c696e6726262626fc5912121200bc2a0200000000001200";
  private static final String SAVED_QUEUE =
      "0e06020406000280c8ceb40d000002028480c489e5c5b206000002feffffff0ffeffffffffffffffff01fe"
          + "ffffffffffffffff0100080002020200000288c083808a978ca303c7d28488b6b59aa1920100809ce0c2"
          + "e5c5b206020210776f726b65722d3702086375726c080100000204c99de1f09ccdea94f601d5a4cac2a6"
          + "8580921602020000";

  /**
   * "phones" pops by name, and has read no order. "billing" has completed the orders from 10 on.
   */
  private void loadPagedOrders() {
    simulation.restartWith(new PagingSizes(0, 0, false, 1, 0, 0, 4, 2, 300));
    popByName("phones", "ann");
    drain("billing");
    simulation.pass(Duration.ofMinutes(1));
    push(0, 20);
    range(10, 20).forEach(n -> popByName("billing", "order-" + n));
    simulation.pass(Duration.ofMinutes(1));
    simulation.unload(TENANT);
    var state = new PagingRow(QUEUE_ID, HexFormat.of().parseHex(PAGING_STATE), PAGING_TIMES);
    simulation.storage.plantPaging(state, LongStream.rangeClosed(2, 20));
  }

  private List<String> popByName(String group, String partition) {
    var request =
        PopRequests.plain(
            TENANT, "orders", partition, null, null, group, 1, 1, true, 0, 0, false, null);
    return SimulatedQueue.texts(
        SimulatedQueue.messages(simulation.engine().pop(request).result().join()));
  }

  private GroupState state(String group) {
    return new GroupCalls(simulation.engine().calls())
        .list(TENANT, group)
        .toList()
        .getFirst()
        .getFirst();
  }

  private long lagOfPhones() {
    var phones = state("phones");
    return phones.pagedOut().lag()
        + phones.cursors().stream().mapToLong(GroupState.Cursor::lag).sum();
  }

  @Test
  void aLapFindsTheBacklogInRowsThatAreNotMarkedReadyAlsoAfterACrash() {
    loadPagedOrders();
    assertEquals(List.of("5"), popByName("billing", "order-5"));
    simulation.kill();

    assertEquals(
        Set.of("0", "1", "2", "3", "4", "6", "7", "8", "9"), Set.copyOf(pop("billing", false)));
    assertEquals(0, lag("billing"));
  }

  @Test
  void theLagOfAGroupThatPopsByNameCountsEachPartitionOnceFromItsFirstPageIn() {
    loadPagedOrders();
    long inMemory = lagOfPhones();
    push(20, 25);
    simulation.pass(Duration.ofMinutes(1));

    for (int n = 1; n <= 10; n++) {
      popByName("billing", "order-" + (9 + n));
      simulation.pass(Duration.ofMinutes(1));
      assertEquals(inMemory + 5 + n, lagOfPhones());
    }
  }

  @Test
  void aSavedQueueKeepsTheHolderOfALease() {
    var holder = new Caller("worker-7", "curl");
    push(0, 3);
    var pop = PopRequest.ofMessages(TENANT, "orders", 1, 0, null, holder, SimulatedQueue.ORDINARY);
    var _ = simulation.engine().pop(pop);
    simulation.unload(TENANT);
    simulation.storage.plantSavedQueue(QUEUE_ID, HexFormat.of().parseHex(SAVED_QUEUE));

    var cursors = state(PopRequest.QUEUE_MODE).cursors().stream();
    assertEquals(
        List.of(holder),
        cursors.map(cursor -> cursor.delivery().holder()).filter(Objects::nonNull).toList());
    assertEquals(List.of(1, 2), drain(PopRequest.QUEUE_MODE));
  }
}
