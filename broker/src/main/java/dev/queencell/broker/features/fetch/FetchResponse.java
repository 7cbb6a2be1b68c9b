package dev.queencell.broker.features.fetch;

import static dev.queencell.broker.api.json.JsonOut.ascii;

import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.LogView;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.ReadAhead;
import dev.queencell.broker.storage.ReadAhead.Address;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.LogCalls;
import java.util.List;
import java.util.UUID;

/**
 * Serialises the response to a fetch (a read by offset), reading from the database the segments
 * (stored batches of messages) that are not cached. The records of each requested partition begin
 * at its offset and have no gap. A partition's size limit ends its records after a whole segment.
 * The response's limit ends them after any record, but never before its first. Used by the
 * request's thread.
 */
final class FetchResponse {
  private static final int COLD_SEGMENTS_MAX = 4_096;
  private static final Slice NULL = Slice.utf8("null");
  private static final byte[] OFFSET = ascii("{\"offset\":");
  private static final byte[] TRANSACTION_ID = ascii(",\"transactionId\":");
  private static final byte[] PAYLOAD = ascii(",\"payload\":");
  private static final byte[] HEADERS = ascii(",\"headers\":");
  private static final byte[] TS = ascii(",\"ts\":");

  private final JsonOut out = new JsonOut(4_096);
  private final WriterCalls calls;
  private final Timeline timeline;
  private final PayloadCipher cipher;
  private final UUID tenant;
  private long bytesLeft;
  private int records;

  /** The next offset of the entry that is being written, and the frame bytes left for it. */
  private long next;

  private long entryBytesLeft;

  FetchResponse(WriterCalls calls, PayloadCipher cipher, UUID tenant, long bytesMax) {
    this.calls = calls;
    this.timeline = calls.timeline();
    this.cipher = cipher;
    this.tenant = tenant;
    this.bytesLeft = bytesMax;
  }

  JsonOut write(List<LogView> views) {
    var cold =
        ReadAhead.of(
            calls::readSegments,
            views.stream().filter(FetchResponse::startsCold).map(FetchResponse::start).toList());
    out.raw('{').field("entries").raw('[');
    for (var view : views) {
      out.comma().raw('{').field("queue").string(view.entry().queue());
      out.field("partition").string(view.entry().partition());
      if (view.partitionId() != null) {
        out.field("partitionId").uuid(view.partitionId());
      }
      out.field("records").raw('[');
      var bounds = view.error() == null ? writeRecords(view, cold) : view;
      out.raw(']').field("highWatermark").number(bounds.end());
      out.field("logStartOffset").number(bounds.start());
      if (bounds.error() != null) {
        out.field("error").string(bounds.error());
      }
      out.raw('}');
    }
    return out.raw(']').raw('}');
  }

  private static boolean startsCold(LogView view) {
    return view.error() == null && view.cached().isEmpty() && view.entry().offset() < view.end();
  }

  private static Address start(LogView view) {
    return new Address(view.source().partitionId(), view.entry().offset());
  }

  int records() {
    return records;
  }

  /** Writes the records of an entry, and returns the view whose offsets the response shows. */
  private LogView writeRecords(LogView view, ReadAhead<Segment> cold) {
    next = view.entry().offset();
    entryBytesLeft = view.entry().bytesMax();
    view.cached().forEach(this::writeSegment);
    if (startsCold(view) && Math.min(entryBytesLeft, bytesLeft) > 0) {
      cold.at(start(view)).ifPresent(this::writeSegment);
    }
    long wantedBytes = Math.min(entryBytesLeft, bytesLeft);
    if (next >= view.end() || wantedBytes <= 0) {
      return view;
    }
    calls
        .readSegments(reader ->
            reader.forward(view.source(), next, view.end(), COLD_SEGMENTS_MAX, wantedBytes))
        .forEach(this::writeSegment);
    if (next > view.entry().offset()) {
      return view;
    }
    // Retention or a deletion removed the rows after the writer had made the view.
    var again = List.of(view.entry().of(view.partitionId()));
    return new LogCalls(calls).views(tenant, again, 0, null).getFirst();
  }

  private void writeSegment(Segment segment) {
    if (next < segment.base() || next >= segment.end()) {
      return;
    }
    entryBytesLeft -= segment.frames().length;
    var frame = new Frames.Reader(segment.frames());
    frame.skip((int) (next - segment.base()));
    while (bytesLeft > 0 && frame.next()) {
      int before = out.size();
      out.comma()
          .raw(OFFSET)
          .number(next++)
          .raw(TRANSACTION_ID)
          .string(frame.transactionId())
          .raw(PAYLOAD);
      var payload = cipher.opened(frame.payload());
      out.raw(payload.length() == 0 ? NULL : payload);
      var headers = cipher.opened(frame.headers());
      if (headers != null) {
        out.raw(HEADERS).raw(headers);
      }
      out.raw(TS).time(timeline.ascendingMicros(segment.createdAtMicros())).raw('}');
      bytesLeft -= out.size() - before;
      records++;
    }
  }
}
