package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Seek;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the check of changed cursors before a commit. */
class CursorCheckTest extends PagingFixture {
  /** The cursor of a group that has completed the offsets 0 to 2. */
  private GroupCursor finishedCursor() {
    queue.push("1", "2", "3");
    drain("billing");
    return writer().directory.find(TENANT, "orders", "p").cursor("billing");
  }

  private WriterParts writer() {
    return simulation.engine().calls().term().parts;
  }

  @ParameterizedTest
  @CsvSource({"1, has moved back without a seek", "4, is outside its partition"})
  void aPositionThatNoRuleExplainsIsCountedAndFailsATest(long nextOffset, String fault) {
    var cursor = finishedCursor();
    cursor.completeBelow(nextOffset);

    var failure =
        assertThrows(
            AssertionError.class,
            () -> writer().cursorWrites.close(new Commit(), 0, false, _ -> {}));

    writer().cursors.move(cursor, 2, Seek.TO_THE_END);
    assertTrue(failure.getMessage().contains(fault), failure.getMessage());
    assertEquals(1, simulation.engine().stats().cursorFaults());
  }

  @Test
  void aSeekMayMoveACursorBack() {
    var cursor = finishedCursor();

    simulation.seek(all("billing"), 0);

    assertEquals(-1, cursor.committed());
    assertEquals(0, simulation.engine().stats().cursorFaults());
  }
}
