package dev.queencell.broker.ephemeral;

import static dev.queencell.broker.json.JsonOut.ascii;

import dev.queencell.broker.ephemeral.EphemeralQueue.Drop;
import dev.queencell.broker.ephemeral.EphemeralQueue.Popped;
import dev.queencell.broker.json.JsonOut;
import dev.queencell.http.Json;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ObjectNode;

/** Ephemeral queues and their messages on the wire. */
final class EphemeralDocuments {
  private static final byte[] ID = ascii("{\"id\":");
  private static final byte[] PARTITION = ascii(",\"partition\":");
  private static final byte[] ATTEMPTS = ascii(",\"attempts\":");
  private static final byte[] PAYLOAD = ascii(",\"payload\":");

  private EphemeralDocuments() {}

  static JsonOut popped(String queue, String epoch, List<Popped> taken) {
    var out =
        new JsonOut(512).raw(ascii("{\"queue\":")).string(queue).raw(ascii(",\"messages\":["));
    int start = out.size();
    for (var popped : taken) {
      if (out.size() > start) {
        out.raw(',');
      }
      var message = popped.message();
      out.raw(ID)
          .string("e:" + epoch + ":" + message.number)
          .raw(PARTITION)
          .string(message.partition);
      out.raw(ATTEMPTS).number(popped.attempts()).raw(PAYLOAD).raw(message.payload).raw('}');
    }
    return out.raw(']').raw('}');
  }

  static ObjectNode listed(String name, EphemeralQueue queue) {
    var row =
        head(name, queue)
            .put("depth", queue.messages.size())
            .put("partitions", partitions(queue, queue.messages.keySet()).size())
            .put("groups", queue.groups.size());
    var drops = row.putObject("drops");
    for (var why : Drop.values()) {
      drops.put(why.word(), queue.drops.getOrDefault(why, 0L));
    }
    return row.putPOJO("options", queue.options);
  }

  /** The depth for a group; for null or an unknown group, everything that is kept. */
  static ObjectNode depth(String name, EphemeralQueue queue, String groupName) {
    var group = groupName == null ? null : queue.groups.get(groupName);
    var pending = group == null ? queue.messages.keySet() : group.pending();
    var sizes = partitions(queue, pending);
    var depth =
        head(name, queue)
            .put("group", groupName)
            .put("pending", pending.size())
            .put("partitionsPending", sizes.size());
    var partitions = depth.putArray("partitions");
    sizes.forEach(
        (partition, size) ->
            partitions
                .addObject()
                .put("partition", partition)
                .put("pending", size.getCount())
                .put("bytes", size.getSum()));
    var groups = depth.putArray("groups");
    queue.groups.forEach(
        (key, each) ->
            groups
                .addObject()
                .put("group", key)
                .put("pending", each.pending().size())
                .put("skipped", each.skipped));
    return depth;
  }

  private static ObjectNode head(String name, EphemeralQueue queue) {
    return Json.object()
        .put("queue", name)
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
