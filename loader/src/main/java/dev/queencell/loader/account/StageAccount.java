package dev.queencell.loader.account;

import java.util.stream.Stream;
import org.roaringbitmap.RoaringBitmap;

/**
 * Tracks the sequence numbers that one stage of the simulated hotel pipeline received for each
 * property (hotel), in bounded memory. Unlike {@link DeliveryTracker}, it needs only the
 * deliveries' order and the {@link Produced} totals, so that a stage's log can be verified again
 * later. One property's surplus never hides another one's gap, and a duplicate is not checked for
 * order. Thread-safe.
 */
public final class StageAccount {
  private final Property[] properties;
  private long messages;
  private long unique;

  private static final class Property {
    private final SequenceSet seen = new SequenceSet();
    private long highest = -1;

    /** Sequences that came after a higher one. */
    private final SequenceSet late = new SequenceSet();
  }

  /**
   * The totals of one pipeline stage's delivery checks.
   *
   * @param gaps sequences below the highest seen that never arrived, though they were pushed
   * @param violations sequences that arrived after a higher one, though the broker had accepted
   *     them before it
   * @param inFlight pushed sequences above the highest seen
   */
  public record Sums(
      long messages, long unique, long duplicates, long gaps, long violations, long inFlight) {
    /** The sums over both. */
    public Sums plus(Sums other) {
      return new Sums(
          messages + other.messages,
          unique + other.unique,
          duplicates + other.duplicates,
          gaps + other.gaps,
          violations + other.violations,
          inFlight + other.inFlight);
    }

    /**
     * Whether the totals show a fault of the broker.
     *
     * @param caused whether anything happened that makes a broker redeliver
     */
    public boolean failed(boolean caused) {
      return gaps > 0 || (!caused && (duplicates > 0 || violations > 0));
    }
  }

  public StageAccount(int propertyCount) {
    properties = Stream.generate(Property::new).limit(propertyCount).toArray(Property[]::new);
  }

  /** Records a delivery; true for a sequence that had not arrived before. */
  public synchronized boolean deliver(int property, long sequence) {
    messages++;
    var account = properties[property];
    if (!account.seen.add(sequence)) {
      return false;
    }
    if (sequence < account.highest) {
      account.late.add(sequence);
    }
    account.highest = Math.max(account.highest, sequence);
    unique++;
    return true;
  }

  /** Whether there is such a property and sequence. */
  public boolean accepts(long property, long sequence) {
    return property >= 0 && property < properties.length && sequence >= 0 && sequence < 1L << 32;
  }

  /** Distinct messages so far. */
  public synchronized long unique() {
    return unique;
  }

  /**
   * The stage's sums, once all stages have ended.
   *
   * @param produced the pushes to the stage's queue
   * @param entered the pushes into the stage's flow
   * @param first the flow's first stage: a failed push that never reached it need not be delivered
   */
  public synchronized Sums against(Produced produced, Produced entered, StageAccount first) {
    long gaps = 0;
    long violations = 0;
    long inFlight = 0;
    for (int i = 0; i < properties.length; i++) {
      var account = properties[i];
      var failed = entered.failed(i);
      long base = produced.base(i);
      if (account.highest > base) {
        var outstanding = RoaringBitmap.bitmapOfRange(base, account.highest);
        outstanding.andNot(RoaringBitmap.andNot(failed, first.properties[i].seen.toBitmap()));
        outstanding.andNot(account.seen.toBitmap());
        gaps += outstanding.getLongCardinality();
      }
      // A push that failed may be stored much later, after others.
      violations += RoaringBitmap.andNotCardinality(account.late.toBitmap(), failed);
      inFlight += Math.max(0, produced.highest(i) - Math.max(account.highest, base - 1));
    }
    return new Sums(messages, unique, messages - unique, gaps, violations, inFlight);
  }
}
