package dev.queencell.cell.restore;

import static dev.queencell.cell.backup.Folders.wal;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.cell.restore.Replay.Gap;
import dev.queencell.cell.restore.Replay.Outcome;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The base backup ended at 10:00, and the archive's newest segment is 9. */
class ReplayTest {
  private static final Instant BASE = Instant.parse("2027-01-02T10:00:00Z");
  private static final Instant COMMIT = Instant.parse("2027-01-02T11:00:00.25Z");
  private static final String COMMITTED =
      "LOG:  last completed transaction was at log time 2027-01-02 11:00:00.25+00\n";
  private static final String NO_TARGET =
      "FATAL:  recovery ended before configured recovery target was reached\n";
  private static final Until NOON = Until.parse("2027-01-02T12:00Z");

  private static Replay.Verdict judge(String log, boolean hasEnded, Until until, long furthest) {
    return new Replay(log, hasEnded).judge(until, BASE, wal(9), List.of(wal(furthest), wal(1)));
  }

  @Test
  void aReplayIsSoundAtItsTargetOrBehindTheNewestSegment() {
    assertEquals(Outcome.SOUND, judge(COMMITTED, true, NOON, 5));
    assertEquals(Outcome.SOUND, judge(COMMITTED, true, Until.Word.LATEST, 10));
  }

  @Test
  void aReplayThatOpensBeforeTheArchivesEndHasMetAGap() {
    assertEquals(new Gap(COMMIT, wal(9)), judge(COMMITTED, true, Until.Word.LATEST, 9));
    assertEquals(new Gap(COMMIT, wal(5)), judge(COMMITTED + NO_TARGET, false, NOON, 5));
    assertEquals(new Gap(BASE, wal(2)), judge("", true, Until.Word.LATEST, 2));
  }

  @Test
  void theTimeThatAGapNamesIsAccepted() {
    var verdict = judge(COMMITTED + NO_TARGET, false, new Until.Time(COMMIT), 5);
    assertEquals(Outcome.AGAIN_WITHOUT_TARGET, verdict);
  }

  @Test
  void aServerThatCommittedNothingAfterTheTargetIsReplayedToItsEnd() {
    assertEquals(Outcome.AGAIN_WITHOUT_TARGET, judge(COMMITTED + NO_TARGET, false, NOON, 10));
  }

  @Test
  void anyOtherEndOfTheServerIsAFailure() {
    assertEquals(Outcome.FAILED, judge("PANIC:  no space left", false, Until.Word.LATEST, 10));
  }
}
