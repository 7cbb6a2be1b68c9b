package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.FAILED;
import static dev.queencell.broker.engine.AckStatus.POSTPONE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.api.groups.Groups;
import dev.queencell.broker.api.groups.Stall;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.Slice;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which states of a consumer group raise an alert. */
class GroupAlarmsTest {
  private static final String HOURS = "'delivery':'%s','leaseTime':3600,'retryDelay':3600000";

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, UUID.randomUUID(), "q");

  @Test
  void aListCopiesTheCursorsOfManyPartitionsOnlyWhenItReachesTheirGroup() {
    var wide = new SimulatedQueue(simulation, UUID.randomUUID(), "a");
    var items =
        IntStream.range(0, 2_000)
            .mapToObj(n -> new PushItem("a", "p" + n, null, null, Slice.utf8("1"), null, 0, null));
    simulation.engine().push(wide.tenant(), items.toList());
    wide.pop(1);
    var next = new SimulatedQueue(simulation, wide.tenant(), "b");
    next.push("popped");
    next.pop(1);

    var listed = new Groups(simulation.engine().calls()).list(wide.tenant(), null).iterator();
    assertEquals(2_000, listed.next().lag());
    next.push("pushed during the list");

    assertEquals(2, listed.next().lag());
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private String alarmAfter(int minutes) {
    simulation.pass(Duration.ofMinutes(minutes));
    var groups = new Groups(simulation.engine().calls()).list(queue.tenant(), null).toList();
    return groups.getFirst().alarm().orElse("none");
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered"})
  void aJobRaisesNoAlarmUntilItsSecondFailure(String delivery) {
    queue.configure(HOURS.formatted(delivery)).push("job");
    var first = queue.pop(1);
    assertEquals("none", alarmAfter(50));
    queue.ack(first, FAILED);
    assertEquals("none", alarmAfter(50));
    assertEquals("no_consumer", alarmAfter(20));
    var second = queue.pop(1);
    assertEquals("none", alarmAfter(50));
    queue.ack(second, FAILED);
    assertEquals("failing", alarmAfter(0));
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered"})
  void aMessageBehindALongJobHasItsOwnMinute(String delivery) {
    queue.configure(HOURS.formatted(delivery)).push("long");
    queue.pop(1);
    simulation.pass(Duration.ofMinutes(30));
    queue.pushTo("p", 600, "scheduled");
    assertEquals("none", alarmAfter(10));
    assertEquals("behind", alarmAfter(2));
  }

  private void postponeNext(Duration wait) {
    var job = SimulatedQueue.item(queue.pop(1).getFirst(), POSTPONE);
    queue.ack(
        new AckItem(
            job.transactionId(),
            job.partitionId(),
            POSTPONE,
            job.leaseId(),
            null,
            true,
            job.offset(),
            (int) wait.toMillis(),
            null));
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void aPostponedJobRaisesNoAlarmUntilItIsDue(String delivery) {
    queue.configure(HOURS.formatted(delivery)).push("job");
    postponeNext(Duration.ofHours(1));
    assertEquals("none", alarmAfter(0));
    assertEquals("none", alarmAfter(50));
    assertEquals("no_consumer", alarmAfter(20));
  }

  @ParameterizedTest
  @CsvSource({"span,none", "ordered,none", "shared,no_consumer"})
  void theJobsBehindAPostponedOneRaiseAnAlarmOnlyIfTheyCanBeDelivered(String mode, String alarm) {
    queue.configure(HOURS.formatted(mode)).push("job", "behind");
    postponeNext(Duration.ofHours(1));
    assertEquals(alarm, alarmAfter(10));
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered"})
  void aPostponedJobIsBehindOnlyFromTheEndOfItsWait(String delivery) {
    queue.configure(HOURS.formatted(delivery)).push("job");
    for (int i = 0; i < 400; i++) {
      postponeNext(Duration.ofSeconds(1));
      simulation.pass(Duration.ofSeconds(2));
    }

    assertEquals("none", alarmAfter(0));
    assertEquals("no_consumer", alarmAfter(2));
    var group =
        new Groups(simulation.engine().calls()).list(queue.tenant(), null).toList().getFirst();
    assertEquals(Optional.empty(), Stall.of(group, Duration.ofMinutes(10)));
    assertTrue(Stall.of(group, Duration.ofMinutes(1)).isPresent());
  }

  @Test
  void aPostponementHidesNoFailure() {
    queue.configure(HOURS.formatted("span")).push("job");
    queue.ack(queue.pop(1), FAILED);
    simulation.pass(Duration.ofMinutes(61));
    postponeNext(Duration.ofHours(1));
    assertEquals("failing", alarmAfter(0));
  }

  @Test
  void aScheduledJobRaisesNoAlarmAndHidesNone() {
    queue.configure(HOURS.formatted("shared")).pushTo("p", 3600, "scheduled");
    queue.pop(1);
    assertEquals("none", alarmAfter(10));
    queue.push("due");
    assertEquals("no_consumer", alarmAfter(2));
  }

  @Test
  void aLongJobHidesNoOtherPartitionsTrouble() {
    queue.configure(HOURS.formatted("ordered")).push("long");
    queue.pop(1);
    simulation.pass(Duration.ofMinutes(1));
    queue.pushTo("other", 0, "unread");
    assertEquals("no_consumer", alarmAfter(0));
  }

  @Test
  void aSpanHoldsItsPartitionUpFromTheFirstFailure() {
    queue.configure(HOURS.formatted("span")).push("first");
    var held = queue.pop(1);
    assertEquals("none", alarmAfter(0));
    assertEquals("behind", alarmAfter(2));
    queue.ack(held, FAILED);
    assertEquals("failing", alarmAfter(0));
  }
}
