package dev.queencell.broker.features.streams;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Uuids;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.WriterCalls;
import java.math.BigDecimal;
import java.util.UUID;

/**
 * Identifies the stored state of one stream query (a client's stream processor) on one input
 * partition, and maps its state keys to keys of the broker's key-value table.
 */
record StateAddress(UUID tenant, UUID queryId, UUID partitionUuid) {
  /** With the query's id, a key must fit into a row of PostgreSQL's index. */
  static final int KEY_BYTES_MAX = 2_048;

  static StateAddress read(UUID tenant, Fields fields, WriterCalls calls) {
    var queryId = uuid(fields, "query_id");
    return new StateAddress(
        tenant, queryId, calls.presentPartition(tenant, uuid(fields, "partition_id")));
  }

  static UUID uuid(Fields fields, String name) {
    var id = Uuids.parse(fields.text(name, Limits.NAME_BYTES_MAX));
    if (id == null) {
      throw fields.wrong(name, "must be a UUID");
    }
    return id;
  }

  PartitionId partitionId() {
    return PartitionId.of(partitionUuid);
  }

  EntryKey entryKey(String stateKey) {
    return new EntryKey(
        tenant, EntryKey.Kind.STREAM, Long.toString(partitionId().partition()), queryId + stateKey);
  }

  String stateKey(Entry entry) {
    return entry.key().key().substring(queryId.toString().length());
  }

  /** The instant of a window's end, from its number of milliseconds. */
  static long micros(BigDecimal millis) {
    return Math.min((long) millis.movePointRight(3).doubleValue(), Entry.NEVER - 1);
  }
}
