package dev.queencell.broker.writer.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PaceConfig;
import dev.queencell.broker.host.Host;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests the writer's wait between group commits on a manual clock, and the events that end the wait
 * early.
 */
class CommitPaceTest {
  private static final long MS = 1_000_000;
  private static final long COMMIT = MS / 4;
  private static final UUID TENANT = UUID.randomUUID();
  private static final List<Command> PUSH = List.of(command(TENANT, CommandKind.PUSH));
  private static final List<Command> ACK = List.of(command(TENANT, CommandKind.ACK));

  private CommitPace pace = new CommitPace(new PaceConfig(0.1, 4, 0, 0), 0);
  private long now;

  /** Commits and waits as the pace demands, while so many commands arrive during each wait. */
  private long waitedFor(int commits, long commitNanos, int commands) {
    long sum = 0;
    for (int i = 0; i < commits; i++) {
      pace.committed(now, now + commitNanos, commitNanos, PUSH, 1);
      now += commitNanos;
      long wait = pace.waitNanos(now);
      if (wait > 0) {
        pace.waited(now, now + wait, commands, now + wait);
      }
      now += wait;
      sum += wait;
    }
    return sum;
  }

  @Test
  void aRunOfCommitsAfterAQuietMomentDoesNotWait() {
    waitedFor(1_000, COMMIT, 5);
    now += 100 * MS;
    assertEquals(0, waitedFor(20, COMMIT, 5));
  }

  @Test
  void steadyCommitsTakeTheirShare() {
    waitedFor(100, COMMIT, 5);
    assertEquals(9 * 100 * COMMIT, waitedFor(100, COMMIT, 5));
  }

  @Test
  void pushesBeyondTheShareWaitOnceTheirCreditIsUsedUp() {
    int commits = 0;
    for (; pace.deliveryWaitNanos(now) == 0; commits++) {
      pace.committed(now, now + COMMIT, COMMIT, PUSH, 1);
      now += COMMIT;
    }
    assertEquals(445, commits);
  }

  @Test
  void pushesWithinTheShareDoNotWaitForTheCommitsOfAcknowledgements() {
    for (int i = 0; i < 10_000; i++) {
      pace.committed(now, now + COMMIT, COMMIT, i % 2 == 0 ? PUSH : ACK, 1);
      assertEquals(0, pace.deliveryWaitNanos(now + COMMIT));
      now += 6 * COMMIT;
    }
    assertTrue(pace.waitNanos(now) > 0);
  }

  @Test
  void commitsThatMostlyWaitForADistantDatabaseAreNotPaced() {
    for (int i = 0; i < 1_000; i++) {
      pace.committed(now, now + 3 * MS, MS / 50, PUSH, 1);
      now += 3 * MS;
      assertEquals(0, pace.waitNanos(now));
    }
  }

  @Test
  void aSlowCommitLeavesNoDebtBeyondTheLongestWait() {
    assertEquals(4 * MS, waitedFor(1, 1_000 * MS, 5));
    assertEquals(9 * COMMIT, waitedFor(1, COMMIT, 5));
  }

  @Test
  void manySmallRequestsHalveTheLongestWaitAndBatchesDoNot() {
    var twenty = Collections.nCopies(20, PUSH.getFirst());
    pace.committed(0, 100 * MS, 100 * MS, twenty, 10);
    assertEquals(2 * MS, pace.waitNanos(100 * MS));
    pace.committed(200 * MS, 300 * MS, 100 * MS, twenty, 1_000);
    assertEquals(4 * MS, pace.waitNanos(300 * MS));
  }

  @Test
  void aLongestWaitOfZeroTurnsPacingOff() {
    pace = new CommitPace(new PaceConfig(0.1, 0, 0, 0), 0);
    assertEquals(0, waitedFor(1_000, COMMIT, 5));
  }

  @Test
  void aClientThatAwaitsEachResponseKeepsItsRateAndPacingReturnsWithCompany() {
    assertTrue(waitedFor(10_000, COMMIT, 1) < now / 20);
    waitedFor(2_000, COMMIT, 5);
    assertEquals(9 * COMMIT, waitedFor(1, COMMIT, 5));
  }

  @Test
  void clientsThatAllComeEarlyInTheWaitAreNotHeld() {
    for (int i = 0; i < 8; i++) {
      pace.waited(0, 4 * MS, 10, MS);
    }
    now = 4 * MS;
    assertEquals(0, waitedFor(100, COMMIT, 10));
  }

  @Test
  void managementEndsAPause() throws Exception {
    assertEndsAPause(PUSH, CommandKind.MAINT, 1);
  }

  @Test
  void aConsumerThatFallsBehindEndsAPause() throws Exception {
    assertEndsAPause(PUSH, CommandKind.ACK, 1);
  }

  @Test
  void aFullInboxEndsAPause() throws Exception {
    assertEndsAPause(PUSH, CommandKind.PUSH, 126);
  }

  @Test
  void aPushEndsAPauseThatAcknowledgementsHaveCaused() throws Exception {
    assertEndsAPause(ACK, CommandKind.PUSH, 1);
  }

  @Test
  void aPopEndsAPauseInWhichNoAcknowledgementWaits() throws Exception {
    var inbox = new Inbox(Host.system().clock(), new CommandMeters(), _ -> true, false);
    var pause = beginPause(inbox, ACK);

    inbox.put(command(TENANT, CommandKind.POP));

    pause.get(1, TimeUnit.MINUTES);
  }

  private static void assertEndsAPause(List<Command> committed, CommandKind kind, int commands)
      throws Exception {
    var inbox = new Inbox(Host.system().clock(), new CommandMeters(), _ -> true, false);
    inbox.expedite(Set.of(TENANT), System.nanoTime() + 3_600_000 * MS);
    inbox.put(command(UUID.randomUUID(), committed.getFirst().kind));
    inbox.put(command(UUID.randomUUID(), CommandKind.POP));
    var pause = beginPause(inbox, committed);

    for (int i = 0; i < commands; i++) {
      inbox.put(command(TENANT, kind));
    }

    pause.get(1, TimeUnit.MINUTES);
  }

  /** Overdraws the share with one commit, and returns when the writer pauses for an hour. */
  private static FutureTask<Void> beginPause(Inbox inbox, List<Command> committed) {
    long start = System.nanoTime();
    var endless = new CommitPace(new PaceConfig(1e-9, 3_600_000, 0, 0), start);
    endless.committed(start, start + MS, MS, committed, 1);
    var pause =
        new FutureTask<Void>(() -> {
          inbox.letAccumulate(endless);
          return null;
        });
    var writer = Thread.ofPlatform().daemon().start(pause);
    while (writer.isAlive() && writer.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    assertFalse(pause.isDone());
    return pause;
  }

  private static Command command(UUID tenant, CommandKind kind) {
    return new Command(tenant, kind) {

      @Override
      public void respond() {}

      @Override
      public void refuse(EngineUnavailableException why) {}
    };
  }
}
