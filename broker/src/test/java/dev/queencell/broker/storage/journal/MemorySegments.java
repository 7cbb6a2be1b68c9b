package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.ReadAhead;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.Rows.OpenKey;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentCodec;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.StoredSegments;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Reads message segments from the simulation's in-memory tables. */
record MemorySegments(MemoryTables tables) implements StoredSegments {
  @Override
  public List<Segment> forward(Source source, long from, long to, int segmentsMax, long bytesMax) {
    if (from >= to) {
      return List.of();
    }
    var rows = tables.segmentsOf(source.partitionId());
    long first = Objects.requireNonNullElse(rows.floorKey(from), 0L);
    return bounded(source, rows.subMap(first, to).values().stream(), segmentsMax, bytesMax);
  }

  @Override
  public List<Segment> backward(
      Source source, long first, long before, int segmentsMax, long bytesMax) {
    var rows = newestFirst(source.partitionId(), before).filter(row -> row.base() >= first);
    return bounded(source, rows, segmentsMax, bytesMax);
  }

  @Override
  public Optional<Segment> newest(long partitionId, long before, long notAfterMicros) {
    return newestFirst(partitionId, before)
        .filter(row -> row.createdAtMicros() <= notAfterMicros)
        .findFirst()
        .map(MemorySegments::unpacked);
  }

  @Override
  public Map<Long, Long> firstOffsetsSince(long[] partitionIds, long sinceMicros) {
    var offsets = new TreeMap<Long, Long>();
    for (long id : LongStream.of(partitionIds).filter(tables.partitions::containsKey).toArray()) {
      long first = tables.checkpoints.get(id).firstOffset();
      long offset = firstSince(Source.of(id), first, Long.MAX_VALUE, sinceMicros);
      if (offset != Long.MAX_VALUE) {
        offsets.put(id, offset);
      }
    }
    return offsets;
  }

  @Override
  public long firstSince(Source source, long from, long to, long sinceMicros) {
    return tables.segmentsOf(source.partitionId()).tailMap(from).values().stream()
        .filter(row -> reaches(source, row.slot()) && row.createdAtMicros() >= sinceMicros)
        .findFirst()
        .map(row -> Math.min(row.base(), to))
        .orElse(to);
  }

  private Stream<SegmentRow> newestFirst(long partitionId, long before) {
    return tables.segmentsOf(partitionId).headMap(before, false).descendingMap().values().stream();
  }

  private static List<Segment> bounded(
      Source source, Stream<SegmentRow> rows, int segmentsMax, long bytesMax) {
    var found = new ArrayList<Segment>();
    long bytes = 0;
    var next = rows.filter(row -> reaches(source, row.slot())).iterator();
    while (found.size() < segmentsMax && bytes < bytesMax && next.hasNext()) {
      found.add(unpacked(next.next()));
      bytes += found.getLast().frames().length;
    }
    return found;
  }

  private static Segment unpacked(SegmentRow row) {
    var frames = SegmentCodec.unpack(row.codec(), row.frames());
    return new Segment(row.base(), row.count(), row.createdAtMicros(), frames);
  }

  @Override
  public Optional<Segment> copy(long partitionId, long groupId, long offset) {
    var key = new OpenKey(partitionId, groupId, offset);
    return Optional.ofNullable(tables.copies.get(key))
        .map(
            frame -> new Segment(offset, 1, tables.openMessages.get(key).createdAtMicros(), frame));
  }

  @Override
  public List<Optional<Segment>> holding(List<ReadAhead.Address> addresses, long bytesMax) {
    var found = new ArrayList<Optional<Segment>>();
    for (long bytes = 0; bytes < bytesMax && found.size() < addresses.size(); ) {
      var at = addresses.get(found.size());
      found.add(
          at.copyGroupId() != 0
              ? copy(at.partitionId(), at.copyGroupId(), at.offset())
              : newest(at.partitionId(), at.offset() + 1, Long.MAX_VALUE)
                  .filter(one -> one.holds(at.offset())));
      bytes += found.getLast().map(one -> one.frames().length).orElse(0);
    }
    return found;
  }

  /** Whether a read looks into a table slot. */
  static boolean reaches(Source source, short slot) {
    return slot == Ring.KEPT || (source.slots().first() <= slot && slot <= source.slots().last());
  }
}
