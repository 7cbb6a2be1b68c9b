package dev.queencell.cell.restore;

import dev.queencell.cell.backup.WalName;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * One run of a server that replays WAL, as its log tells it.
 *
 * <p>PostgreSQL takes every failure of its {@code restore_command} for the archive's end, and then
 * opens with whatever it has. So a replay is sound only if it has stopped at its target, or has
 * asked for the segment after the archive's newest. Any other has met a gap: a segment that is
 * damaged, or was given up or deleted.
 *
 * @param hasEnded whether the server has left its recovery
 */
record Replay(String log, boolean hasEnded) {
  private static final Pattern RESTORED =
      Pattern.compile("restored log file \"\\p{XDigit}{24}\" from archive");
  private static final Pattern LAST_COMMIT =
      Pattern.compile("last completed transaction was at log time (.*)");

  sealed interface Verdict {}

  enum Outcome implements Verdict {
    SOUND,
    /**
     * PostgreSQL refuses a target after which nothing was committed. Without one, it ends at the
     * same place.
     */
    AGAIN_WITHOUT_TARGET,
    FAILED
  }

  /**
   * @param reached the latest {@code --until} that the backup serves in spite of the gap
   */
  record Gap(Instant reached, WalName at) implements Verdict {}

  long restoredFiles() {
    return RESTORED.matcher(log).results().count();
  }

  Optional<Instant> lastCommit() {
    return LAST_COMMIT
        .matcher(log)
        .results()
        .reduce((_, later) -> later)
        .flatMap(found -> Until.timeOf(found.group(1)));
  }

  String lastCommitText() {
    return lastCommit()
        .map(time -> "the last replayed commit is of " + Until.text(time))
        .orElse("no commit is later than the base backup");
  }

  /**
   * @param requested the segments that the server has asked the archive for
   */
  Verdict judge(Until until, Instant baseEnded, WalName newest, List<WalName> requested) {
    boolean ranOut =
        hasEnded
            ? !(until instanceof Until.Time)
            : log.contains("recovery ended before configured recovery target was reached");
    var furthest = requested.stream().max(Comparator.naturalOrder());
    if (!ranOut || furthest.isEmpty()) {
      return hasEnded && !ranOut ? Outcome.SOUND : Outcome.FAILED;
    }
    var reached = lastCommit().filter(baseEnded::isBefore).orElse(baseEnded);
    boolean lacksSome = !(until instanceof Until.Time(var time)) || time.isAfter(reached);
    if (lacksSome && !newest.isBefore(furthest.get())) {
      return new Gap(reached, furthest.get());
    }
    return hasEnded ? Outcome.SOUND : Outcome.AGAIN_WITHOUT_TARGET;
  }
}
