package dev.queencell.broker.features.ephemeral;

import static dev.queencell.broker.api.json.JsonOut.ascii;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.features.ephemeral.EphemeralQueue.Drop;
import dev.queencell.broker.features.ephemeral.EphemeralQueue.Popped;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Builds the JSON responses of the ephemeral (in-memory) queue API: popped messages, list rows and
 * depths.
 */
final class EphemeralDocuments {
  private static final byte[] ID = ascii("{\"id\":");
  private static final byte[] PARTITION = ascii(",\"partition\":");
  private static final byte[] ATTEMPTS = ascii(",\"attempts\":");
  private static final byte[] PAYLOAD = ascii(",\"payload\":");

  private EphemeralDocuments() {}

  static JsonOut popped(String queue, String epoch, List<Popped> taken) {
    var out = new JsonOut(512).raw('{').field("queue").string(queue).field("messages").raw('[');
    for (var popped : taken) {

      var message = popped.message();
      // The id identifies the lease, so that a former holder can't end a later one.
      var attempt = popped.attempts() == 1 ? "" : ":" + popped.attempts();
      out.comma()
          .raw(ID)
          .string("e:" + epoch + ":" + message.number + attempt)
          .raw(PARTITION)
          .string(message.partition);
      out.raw(ATTEMPTS).number(popped.attempts()).raw(PAYLOAD).raw(message.payload).raw('}');
    }
    return out.raw(']').raw('}');
  }

  static Document listed(String name, EphemeralQueue queue) {
    var drops = new Document();
    for (var why : Drop.values()) {
      drops.put(why.word(), queue.drops.getOrDefault(why, 0L));
    }
    return head(name, queue)
        .put("depth", queue.messages.size())
        .put("partitions", partitions(queue, queue.messages.keySet()).size())
        .put("groups", queue.groups.size())
        .put("drops", drops)
        .put("options", queue.options);
  }

  /** The depth for a group; for null or an unknown group, everything that is kept. */
  static Document depth(String name, EphemeralQueue queue, String groupName) {
    var group = groupName == null ? null : queue.groups.get(groupName);
    var pending = group == null ? queue.messages.keySet() : group.pending();
    var sizes = partitions(queue, pending);
    return head(name, queue)
        .put("group", groupName)
        .put("pending", pending.size())
        .put("partitionsPending", sizes.size())
        .rows(
            "partitions",
            sizes,
            (key, size) -> new PartitionRow(key, size.getCount(), size.getSum()))
        .rows(
            "groups",
            queue.groups,
            (key, each) -> new GroupRow(key, each.pending().size(), each.skipped));
  }

  record PartitionRow(String partition, long pending, long bytes) {}

  record GroupRow(String group, int pending, long skipped) {}

  private static Document head(String name, EphemeralQueue queue) {
    return Document.of("queue", name)
        .put("tier", queue.declared ? "declared" : "implicit")
        .put("bytes", queue.payloadBytes);
  }

  private static Map<String, LongSummaryStatistics> partitions(
      EphemeralQueue queue, Set<Long> numbers) {
    return numbers.stream()
        .map(queue.messages::get)
        .collect(
            Collectors.groupingBy(
                message -> message.partition,
                TreeMap::new,
                Collectors.summarizingLong(message -> message.payload.length)));
  }
}
