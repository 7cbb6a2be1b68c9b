package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.writer.calls.MoveCalls;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the cursor log, in which a pop over several partitions records its cursor updates before
 * the cursors' own rows are written.
 */
class CursorLogTest {
  private static final int PARTITIONS = 4;

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, new UUID(1, 1), "jobs");

  @BeforeEach
  void lease() throws SQLException {
    queue.configure("'delivery':'shared','leaseTime':2");
    queue.pushToPartitions(PARTITIONS, "m");
    queue.ack(queue.pop(PARTITIONS), AckStatus.COMPLETED);
    queue.pushToPartitions(PARTITIONS, "m");
    assertEquals(PARTITIONS, queue.pop(PARTITIONS).size());
    assertNotEquals(List.of(), logged());
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private List<CursorRow> logged() throws SQLException {
    var rows = new ArrayList<CursorRow>();
    simulation.storage.view().loggedCursors(rows::add);
    return rows;
  }

  @Test
  void theCheckpointEmptiesTheLogOfAnIdleCell() throws SQLException {
    simulation.pass(Duration.ofSeconds(11));
    assertEquals(List.of(), logged());
  }

  @Test
  void aNewTermAppliesTheLogAndEmptiesIt() throws SQLException {
    simulation.kill();
    assertEquals(List.of(), logged());
    assertTrue(queue.pop(PARTITIONS).isEmpty());
  }

  @Test
  void theLeasesOfAShutTenantExpireInItsCursorsRows() throws SQLException {
    new MoveCalls(simulation.engine().calls().term()).shut(queue.tenant(), false);
    var before = logged();

    simulation.pass(Duration.ofSeconds(3));

    assertEquals(before, logged());
  }
}
