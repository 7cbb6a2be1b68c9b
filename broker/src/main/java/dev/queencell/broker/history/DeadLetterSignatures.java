package dev.queencell.broker.history;

import dev.queencell.broker.history.HistoryReader.DeadLetterCount;
import dev.queencell.broker.http.Times;
import dev.queencell.http.Json;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * What all dead letters of a queue have in common. Two errors that differ in ids and numbers only
 * are one signature, which PostgreSQL stores with each letter.
 */
final class DeadLetterSignatures {
  private DeadLetterSignatures() {}

  static ObjectNode document(String queue, List<DeadLetterCount> counts, int signaturesMax) {
    var all = of(counts, "all").findFirst().orElseThrow();
    var document = Json.object().put("queue", queue).put("rowsNow", all.n()).put("sample", all.n());
    var retries = document.putArray("retryCounts");
    of(counts, "retryCount")
        .sorted(Comparator.comparingInt(count -> Integer.parseInt(count.value())))
        .forEach(
            count ->
                retries
                    .addObject()
                    .put("retryCount", Integer.parseInt(count.value()))
                    .put("n", count.n()));
    write(document.putArray("groups"), counts, "group");
    times(document, all)
        .put("avgBytes", all.n() == 0 ? null : Double.valueOf((double) all.bytes() / all.n()));
    var causes = of(counts, "signature").limit(signaturesMax).toList();
    document.put("signatureCount", causes.isEmpty() ? 0 : causes.getFirst().kindValues());
    var signatures = document.putArray("signatures");
    for (var cause : causes) {
      var row = signatures.addObject().put("text", cause.value()).put("n", cause.n());
      times(row.put("share", (double) cause.n() / all.n()), cause);
    }
    write(document.putArray("byDay"), counts, "day");
    return document;
  }

  private static Stream<DeadLetterCount> of(List<DeadLetterCount> counts, String kind) {
    return counts.stream().filter(count -> count.kind().equals(kind));
  }

  private static void write(ArrayNode array, List<DeadLetterCount> counts, String kind) {
    of(counts, kind)
        .sorted(Comparator.comparing(DeadLetterCount::value))
        .forEach(count -> array.addObject().put(kind, count.value()).put("n", count.n()));
  }

  private static ObjectNode times(ObjectNode row, DeadLetterCount count) {
    return row.put("oldest", Times.textOrNull(count.oldest()))
        .put("newest", Times.textOrNull(count.newest()));
  }
}
