package dev.queencell.broker.writer.dedup;

import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.DedupWindow;
import dev.queencell.broker.engine.rule.DedupWindow.Seen;
import dev.queencell.broker.engine.rule.KeySummary;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.ReadBatch;
import dev.queencell.platform.Counts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Tells a push whether its partition got a message with its transaction id within the time window,
 * as when a producer retries. A command calls {@link #find}; if memory can't tell, {@link #load},
 * and then {@code find} again. It may {@link #add} its key, and ends with {@link #unpinKeys}.
 *
 * <p>A load reads the partition's window if that is not in memory, and otherwise searches the
 * database for single keys. A partition has one such read at a time, for all waiting commands. The
 * result is pinned until those are done, whatever {@link DedupBudget} evicts meanwhile. So lack of
 * memory may cost time, but never causes a wrong result.
 *
 * <p>A minted id is unique, so no key is stored for it. A client may still push it again. Such an
 * id is recognizable and contains its time, so the messages of that time are searched for it.
 */
public final class DedupWindows {
  /** A survey starts whenever a window has forgotten the keys of so many more offsets. */
  private static final int SURVEY_OFFSETS = 65_536;

  /** After each survey, so many searches for UUIDv7 ids go without extending the index. */
  private static final int RETRIES_MAX = 16;

  private final OpenCommit commit;
  private final ColdReader reader; // Runs database reads on another thread.
  public final DedupBudget budget;
  private final DedupReadQueue wholeReads; // Bounds the heap of large windows being read.
  private final ReadBatch<DedupRead, DedupWindow> shortReads; // Reads many small windows at once.
  private final Map<Partition, List<PendingLookup>> waiting = new HashMap<>(); // Await a read.
  private final Map<Command, Pins> pins = new HashMap<>();
  private final Map<PartitionKey, LookupResult> results = new HashMap<>();

  private record PendingLookup(Runnable then, List<TransactionKey> keys) {}

  private record Pins(Set<Partition> windows, Set<PartitionKey> results) {}

  private record PartitionKey(Partition partition, TransactionKey key) {}

  /** What searches have found out about a key that commands wait for; appends keep it current. */
  private static final class LookupResult {
    int commands; // How many pin it.
    long knownSinceMicros = Long.MAX_VALUE; // A search has covered the time from here on.
    Seen newest; // The key's newest known occurrence, or null.

    void saw(Seen seen) {
      if (seen != null && (newest == null || seen.offset() > newest.offset())) {
        newest = seen;
      }
    }

    long offset(long sinceMicros) {
      if (newest != null && newest.createdAtMicros() >= sinceMicros) {
        return newest.offset();
      }
      return knownSinceMicros <= sinceMicros ? DedupWindow.ABSENT : DedupWindow.UNREAD;
    }
  }

  public DedupWindows(OpenCommit commit, ColdReader reader, LongSupplier share) {
    this.commit = commit;
    this.reader = reader;
    this.budget = new DedupBudget(share, this::since, this::forgot);
    this.wholeReads = new DedupReadQueue(budget::readKeysMax);
    this.shortReads =
        reader.newBatch(
            (stored, _, reads) -> DedupRead.shortWindows(stored, reads), DedupWindow::bytes);
  }

  /**
   * The offset of the message that has this key in a partition's window; or {@link
   * DedupWindow#ABSENT}, or {@link DedupWindow#UNREAD}: then {@link #load} finds out.
   */
  public long find(Partition partition, TransactionKey key) {
    var window = window(partition);
    if (window == null) {
      return DedupWindow.UNREAD;
    }
    long offset = window.find(key, since(partition));
    var result = offset == DedupWindow.UNREAD ? resultOf(partition, key) : null;
    return result == null ? offset : result.offset(since(partition));
  }

  /** Adds a key that {@link #find} has just called absent, or the key of a new partition. */
  public void add(Partition partition, TransactionKey key, long offset, long createdAtMicros) {
    var window = window(partition);
    long bytesBefore = window.bytes();
    window.expire(since(partition));
    window.add(key, offset, createdAtMicros);
    budget.used(partition, bytesBefore);
    var result = resultOf(partition, key);
    if (result != null) {
      result.saw(new Seen(offset, createdAtMicros));
    }
  }

  /** Null if the window must be read. */
  private DedupWindow window(Partition partition) {
    if (Partition.NOTHING_STORED.equals(partition.dedupPart())) {
      budget.admit(partition, new DedupWindow(/* sinceMicros= */ Long.MIN_VALUE));
    }
    return PartitionKeys.of(partition).window;
  }

  private LookupResult resultOf(Partition partition, TransactionKey key) {
    return PartitionKeys.of(partition).isPinned()
        ? results.get(new PartitionKey(partition, key))
        : null;
  }

  /** Reads what deciding on some keys needs, and pins it until the command's {@link #unpinKeys}. */
  public void load(Partition partition, List<TransactionKey> keys, Command command, Runnable then) {
    var own = pins.computeIfAbsent(command, none -> new Pins(new HashSet<>(2), new HashSet<>()));
    if (own.windows().add(partition)) {
      PartitionKeys.of(partition).pins++;
    }
    for (var key : keys) {
      var asked = new PartitionKey(partition, key);
      if (own.results().add(asked)) {
        results.computeIfAbsent(asked, none -> new LookupResult()).commands++;
      }
    }
    waiting
        .computeIfAbsent(partition, none -> new ArrayList<>())
        .add(new PendingLookup(then, keys));
    if (!PartitionKeys.of(partition).isReading) {
      readNext(partition);
    }
  }

  private void readNext(Partition partition) {
    var keys = PartitionKeys.of(partition);
    keys.isReading = waiting.containsKey(partition);
    if (!keys.isReading) {
      return;
    }
    if (keys.window != null && keys.window.covers(since(partition))) {
      search(partition);
    } else {
      readWindow(partition);
    }
  }

  /** Drops the window and reads it anew. No key is added without one, so the read misses none. */
  private void readWindow(Partition partition) {
    budget.freeWindow(partition);
    var read = new DedupRead(partition, since(partition));
    long keysMax = budget.readKeysMax();
    var keys = PartitionKeys.of(partition);
    // A large window that was read before gets only its summary. Otherwise two windows that don't
    // fit in memory together would evict each other, and be read whole again and again.
    read.planWindow(keys.wasRead ? Math.min(keysMax, DedupRead.FEW_KEYS) : keysMax);
    keys.wasRead = true;
    // First in one batch with other partitions; a window too long for that is read alone.
    shortReads.add(
        read.tenant, read, window -> admit(partition, window), () -> readAlone(partition, read));
  }

  private void admit(Partition partition, DedupWindow window) {
    budget.admit(partition, window);
    resume(partition);
  }

  private void readAlone(Partition partition, DedupRead read) {
    Runnable admit =
        () -> {
          wholeReads.leave(read.measuredKeys);
          admit(partition, read.window);
        };
    run(
        read,
        () -> {
          boolean isOnlyMeasured = read.measuredKeys != 0;
          if (isOnlyMeasured) {
            read.planMeasured();
            wholeReads.enter(read.measuredKeys, () -> run(read, admit));
          } else {
            admit.run();
          }
        });
  }

  private void search(Partition partition) {
    var window = PartitionKeys.of(partition).window;
    long since = since(partition);
    var read = new DedupRead(partition, since);
    var asked = new HashMap<TransactionKey, LookupResult>();
    for (var lookup : waiting.get(partition)) {
      lookup.keys().forEach(key -> asked.put(key, resultOf(partition, key)));
    }
    var forgotten = new HashSet<TransactionKey>();
    asked.forEach((key, result) -> {
      result.saw(window.recent(key));
      boolean undecided = result.offset(since) == DedupWindow.UNREAD;
      if (undecided && window.mayHaveForgotten(key, since)) {
        forgotten.add(key);
      }
      if (undecided && IdMint.isMinted(key)) {
        read.planMinted(key);
      }
    });
    if (!forgotten.isEmpty()) {
      boolean retry = // A few UUIDv7 ids are just clients' retries; the ranges find those cheaply.
          forgotten.stream().allMatch(KeySummary::hasTime) && window.searches++ < RETRIES_MAX;
      read.planSearch(forgotten, window.forgottenBelow(), /* growsIndex= */ !retry);
    }
    run(
        read,
        () -> {
          read.found.forEach((key, seen) -> asked.get(key).saw(seen));
          asked.values().forEach(result -> result.knownSinceMicros = since);
          resume(partition);
        });
  }

  private void resume(Partition partition) {
    waiting.remove(partition).forEach(lookup -> lookup.then().run());
    readNext(partition); // A resumed command may have asked for more.
  }

  /** The budget calls this after evicting keys {@code from} an offset on; may start a survey. */
  private void forgot(Partition partition, long from) {
    var window = PartitionKeys.of(partition).window;
    if (from / SURVEY_OFFSETS != window.forgottenBelow() / SURVEY_OFFSETS) {
      window.searches = 0;
      var read = new DedupRead(partition, since(partition));
      read.planSurvey();
      run(read, () -> {});
    }
  }

  /** Runs a read to its end, a few steps at a time, so that other reads get turns in between. */
  private void run(DedupRead read, Runnable then) {
    reader.ask(
        read.tenant,
        read::takeTurn,
        done -> {
          if (done) {
            then.run();
          } else {
            run(read, then);
          }
        });
  }

  public void unpinKeys(Command command) {
    var own = pins.isEmpty() ? null : pins.remove(command);
    if (own != null) {
      for (var partition : own.windows()) {
        var keys = PartitionKeys.of(partition);
        keys.pins = Counts.add(keys.pins, -1, "pins of a deduplication window");
      }
      for (var asked : own.results()) {
        results.compute(asked, (same, result) -> --result.commands == 0 ? null : result);
      }
    }
  }

  private long since(Partition partition) {
    long windowMicros = partition.queue.options().dedupWindowSeconds() * 1_000_000L;
    // The window's start. The timeline moves it back if an outage's length was overestimated.
    return commit.timeline().storedSince(commit.nowMicros() - windowMicros);
  }
}
