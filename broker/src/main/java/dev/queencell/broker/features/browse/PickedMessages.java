package dev.queencell.broker.features.browse;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.StoredPage;
import dev.queencell.broker.engine.ReadPosition;
import dev.queencell.broker.engine.Readers;
import dev.queencell.broker.storage.ReadAhead;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * The messages that were selected for one page of the API's list of stored messages. Their contents
 * are read in chunks while the response is sent, and no stored batch of messages is kept in memory
 * between two chunks. Used by one thread.
 */
final class PickedMessages implements StoredPage.Rows {
  /** The heap of a picked message with its segment's head, or of a group's position alone. */
  private static final long ENTRY_BYTES = 128;

  private record Picked(SegmentHead head, BrowsedMessage message, Bookmark.Range range) {}

  private final WriterCalls calls;
  private final PayloadCipher cipher;
  private final Deque<Picked> unread = new ArrayDeque<>();
  private long payloadBytesLeft;
  private boolean complete = true;
  private Bookmark cutAt;

  /**
   * Begins an empty page.
   *
   * @param payloadBytesMax the page ends after the message whose payload exceeds this
   */
  PickedMessages(WriterCalls calls, PayloadCipher cipher, long payloadBytesMax) {
    this.calls = calls;
    this.cipher = cipher;
    this.payloadBytesLeft = payloadBytesMax;
  }

  void add(SegmentHead head, BrowsedMessage message, Bookmark.Range range) {
    unread.add(new Picked(head, message, range));
  }

  /** Where the list continues, if the bound on payloads has left picked messages out. */
  Optional<Bookmark> cutAt() {
    return Optional.ofNullable(cutAt);
  }

  @Override
  public boolean hasMore() {
    return !unread.isEmpty();
  }

  @Override
  public List<Document> next(long bytesMax) {
    var rows = new ArrayList<Document>();
    var segments =
        ReadAhead.of(calls::readSegments, unread.stream().map(one -> one.head.address()).toList());
    long bytes = 0;
    while (hasMore() && bytes < bytesMax && payloadBytesLeft > 0) {
      var picked = unread.remove();
      var segment = segments.at(picked.head.address()).orElse(null);
      if (segment == null) {
        complete = false;
        continue;
      }
      long offset = picked.message.offset();
      // A copy, so that the chunk does not hold whole segments.
      var alone = segment.only(offset);
      rows.add(picked.message.listRow(alone, segment.base(), cipher, calls.timeline()));
      // A row shows its payload twice.
      bytes += 2L * alone.frames().length;
      payloadBytesLeft -= alone.frameAt(offset).payloadLength();
    }
    if (hasMore() && payloadBytesLeft <= 0) {
      complete = false;
      var first = unread.element();
      cutAt = new Bookmark(first.head.orderOf(first.message.offset() + 1), first.range);
      unread.clear();
    }
    return rows;
  }

  @Override
  public long heldBytes() {
    return unread.size() * ENTRY_BYTES
        + unread.stream()
            .map(picked -> picked.message.readers())
            .distinct()
            .mapToLong(PickedMessages::bytesOf)
            .sum();
  }

  private static long bytesOf(Readers readers) {
    long bytes = readers.positions().size() * ENTRY_BYTES;
    for (var position : readers.positions()) {
      if (position instanceof ReadPosition.Open open) {
        bytes += 2L * Long.BYTES * open.offsets().length;
      }
    }
    return bytes;
  }

  @Override
  public boolean isComplete() {
    return complete;
  }
}
