package dev.queencell.broker.features.streams;

import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * The registration of a stream query (a client's stream processor), stored as this record's JSON in
 * the broker's key-value table. A query's id is derived from tenant and name, so one key serves
 * lookups by name and by id.
 *
 * @param sinkQueue null for none
 * @param configHash null while the query's state is being removed; it can't commit a step then
 */
record StreamQuery(String name, String sourceQueue, String sinkQueue, String configHash) {
  static final String NOT_FOUND = "query not found; register it first";

  static UUID idOf(UUID tenant, String name) {
    return UUID.nameUUIDFromBytes((tenant + name).getBytes(StandardCharsets.UTF_8));
  }

  static EntryKey keyOf(UUID tenant, UUID id) {
    return new EntryKey(tenant, EntryKey.Kind.QUERY, "", id.toString());
  }

  static StreamQuery of(Entry entry) {
    return Json.snakeCase().readValue(entry.attributes(), StreamQuery.class);
  }

  /** The query of an entry; null without one, or while the query's state is being removed. */
  static StreamQuery ofOpen(Entry entry) {
    var query = entry == null ? null : of(entry);
    return query == null || query.configHash == null ? null : query;
  }

  static HttpProblem notFound() {
    return new HttpProblem(404, NOT_FOUND, null);
  }

  Entry put(ParticipantContext context, EntryKey key) {
    return context.put(key, Entry.NEVER, Json.snakeCase().writeValueAsString(this), new byte[0]);
  }

  StreamQuery closed() {
    return new StreamQuery(name, sourceQueue, sinkQueue, null);
  }
}
