package dev.queencell.broker.features.browse;

import dev.queencell.broker.engine.MessageOrder;
import dev.queencell.platform.HttpProblem;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.List;

/**
 * The pagination cursor of the message list: a response's {@code next}, and a request's {@code
 * after}. The broker stores nothing for it, and a forged one can only select among the caller's own
 * messages.
 *
 * @param before the next message is older than this
 * @param range the range of partitions being scanned; null while the list is still among the most
 *     recently written partitions
 */
record Bookmark(MessageOrder before, Range range) {
  /** A partition's sort key in a {@link PartitionScan}: the queue's name, then the partition's. */
  record PartitionKey(String queue, String partition) {
    static final PartitionKey NONE = new PartitionKey("", "");
  }

  /**
   * A range of partitions, by name, whose messages the message list is merging by time.
   *
   * @param ceiling the messages from here on were listed before the scan began
   * @param last {@link PartitionKey#NONE} until the scan has chosen it
   */
  record Range(MessageOrder ceiling, PartitionKey after, PartitionKey last) {}

  /** The start of the range that follows a partition. */
  static Bookmark scanning(MessageOrder ceiling, PartitionKey after) {
    return new Bookmark(ceiling, new Range(ceiling, after, PartitionKey.NONE));
  }

  String token() {
    var bytes = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(bytes)) {
      for (var order : range == null ? List.of(before) : List.of(before, range.ceiling)) {
        out.writeLong(order.micros());
        out.writeLong(order.partitionId());
        out.writeLong(order.offset());
      }
      for (var key : range == null ? List.<PartitionKey>of() : List.of(range.after, range.last)) {
        out.writeUTF(key.queue);
        out.writeUTF(key.partition);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
  }

  /**
   * Reads a {@link #token}.
   *
   * @throws HttpProblem 400 for any other text
   */
  static Bookmark parse(String token) {
    try (var in =
        new DataInputStream(new ByteArrayInputStream(Base64.getUrlDecoder().decode(token)))) {
      return new Bookmark(
          order(in), in.available() == 0 ? null : new Range(order(in), key(in), key(in)));
    } catch (IOException | IllegalArgumentException e) {
      throw invalid();
    }
  }

  static HttpProblem invalid() {
    return HttpProblem.badRequest(
        "bad query: after takes the 'next' of a recent response to the same query");
  }

  private static MessageOrder order(DataInputStream in) throws IOException {
    return new MessageOrder(in.readLong(), in.readLong(), in.readLong());
  }

  private static PartitionKey key(DataInputStream in) throws IOException {
    var key = new PartitionKey(in.readUTF(), in.readUTF());
    if (key.partition.indexOf('\0') >= 0) {
      throw invalid();
    }
    return key;
  }
}
