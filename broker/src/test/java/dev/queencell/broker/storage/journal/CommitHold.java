package dev.queencell.broker.storage.journal;

import dev.queencell.testsupport.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/**
 * Blocks a broker's writer for ever at a chosen point of a commit, and reports that, so that the
 * test can kill the process there. A file with the point's name selects the point. At the {@link
 * #GATE} a writer blocks only while the file exists, so that requests accumulate for its next
 * commit.
 */
public final class CommitHold implements CommitWatch {
  public static final String BEFORE_SEND = "before-send";
  public static final String DURABLE = "durable";
  public static final String GATE = "gate";

  private final Path directory;

  /** Looks into a directory for the points to stop at. */
  public CommitHold(Path directory) {
    this.directory = directory;
  }

  /** What is printed, once per writer. */
  public static String line(String point) {
    return "held at " + point;
  }

  @Override
  public void beforeSend(Commit commit) {
    holdAt(BEFORE_SEND, commit);
  }

  @Override
  public void afterCommit(Commit commit) {
    holdAt(DURABLE, commit);
    waitAtGate(commit);
  }

  @SuppressWarnings("SystemOut")
  private void waitAtGate(Commit commit) {
    var gate = directory.resolve(GATE);
    if (carriesARequest(commit) && Files.exists(gate)) {
      System.out.println(line(GATE));
      Await.until("the gate opens", Duration.ofMinutes(5), () -> !Files.exists(gate));
    }
  }

  @SuppressWarnings("SystemOut")
  private void holdAt(String point, Commit commit) {
    if (carriesARequest(commit) && Files.exists(directory.resolve(point))) {
      System.out.println(line(point));
      try {
        new CountDownLatch(1).await();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  /** Checkpoints and counts are written by the clock and pass. */
  private static boolean carriesARequest(Commit commit) {
    return !(commit.entries.isEmpty()
        && commit.queues.isEmpty()
        && commit.groups.isEmpty()
        && commit.segments.isEmpty()
        && commit.newCursors.isEmpty()
        && commit.changedCursors.isEmpty()
        && commit.loggedCursors.isEmpty()
        && commit.deadLetters.isEmpty()
        && commit.deadLettersGone.isEmpty()
        && commit.deletedQueues.isEmpty()
        && commit.deletedGroups.isEmpty());
  }
}
