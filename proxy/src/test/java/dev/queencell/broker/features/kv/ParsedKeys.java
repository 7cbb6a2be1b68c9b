package dev.queencell.broker.features.kv;

import dev.queencell.broker.api.http.Fields;
import java.util.List;
import java.util.UUID;

/**
 * Exposes the broker's parser of key-value operations to the proxy's tests.
 *
 * @param writes the operations that may store a value
 */
public record ParsedKeys(int operations, int writes) {
  public static ParsedKeys ofBatch(byte[] body) {
    var batch = Fields.ofBatch(body).require("operations");
    return of(batch.objects("operations", KvBatch.OPERATIONS_MAX));
  }

  public static ParsedKeys of(List<Fields> operations) {
    var reader = new KvReader(new UUID(0, 0), false);
    int writes = 0;
    for (var fields : operations) {
      var operation = reader.read(fields);
      if (operation instanceof KvOperation.Put || operation instanceof KvOperation.Incr) {
        writes++;
      }
    }
    return new ParsedKeys(operations.size(), writes);
  }
}
