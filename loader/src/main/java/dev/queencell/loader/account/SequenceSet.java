package dev.queencell.loader.account;

import org.roaringbitmap.RoaringBitmap;

/**
 * A compact set of sequence numbers from 0 that are added roughly in order. It stores a watermark
 * up to which all are present, and a compressed bitmap for those above a gap. Without gaps it takes
 * no memory beyond the object; above a gap that never closes, a few bytes per 65,536 sequences. Not
 * thread-safe.
 */
final class SequenceSet {
  /** How many additions above the gap are made between two attempts to turn them into runs. */
  private static final int COMPRESS_EVERY = 1024;

  private long through = -1;
  private RoaringBitmap above;
  private int sinceCompressed;

  /** Every sequence up to this one is in it; -1 when the first is not. */
  long through() {
    return through;
  }

  /** Adds a sequence; false when it was there. */
  boolean add(long sequence) {
    if (sequence == through + 1) {
      through = sequence;
      if (above != null) {
        absorb();
      }
      return true;
    }
    if (sequence <= through) {
      return false;
    }
    if (above == null) {
      above = new RoaringBitmap();
    }
    if (!above.checkedAdd((int) sequence)) {
      return false;
    }
    if (++sinceCompressed == COMPRESS_EVERY) {
      sinceCompressed = 0;
      above.runOptimize();
    }
    return true;
  }

  /** Moves the watermark over what follows it without a gap. */
  private void absorb() {
    if (!above.contains((int) (through + 1))) {
      return;
    }
    long absent = above.nextAbsentValue((int) (through + 1));
    above.remove(0, absent);
    through = absent - 1;
    if (above.isEmpty()) {
      above = null;
    }
  }

  boolean contains(long sequence) {
    return sequence <= through || (above != null && above.contains((int) sequence));
  }

  /** Whether it holds any sequence from {@code first} to {@code last}, both included. */
  boolean containsAny(long first, long last) {
    if (first > last) {
      return false;
    }
    if (first <= through) {
      return true;
    }
    if (above == null) {
      return false;
    }
    long next = above.nextValue((int) first);
    return next >= 0 && next <= last;
  }

  /** The sequences that the other set lacks. */
  RoaringBitmap without(SequenceSet other) {
    return RoaringBitmap.andNot(toBitmap(), other.toBitmap());
  }

  long countWithout(SequenceSet other) {
    return above == null && through <= other.through ? 0 : without(other).getLongCardinality();
  }

  /** Bytes that grow with what is in it. */
  long sizeBytes() {
    return above == null ? 0 : above.getLongSizeInBytes();
  }

  /** A copy in the form that sets are computed with. */
  RoaringBitmap toBitmap() {
    var copy = above == null ? new RoaringBitmap() : above.clone();
    if (through >= 0) {
      copy.add(0L, through + 1);
    }
    return copy;
  }
}
