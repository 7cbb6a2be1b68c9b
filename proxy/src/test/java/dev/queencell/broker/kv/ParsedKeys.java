package dev.queencell.broker.kv;

import dev.queencell.broker.http.Fields;
import java.util.List;
import java.util.UUID;

/**
 * Opens the broker's parser of operations on keys to the proxy's tests.
 *
 * @param writes the operations that may store a value
 * @param valueBytes of the values that are put
 */
public record ParsedKeys(int operations, int writes, long valueBytes) {
  public static ParsedKeys ofBatch(byte[] body) {
    var batch = Fields.ofBatch(body).require("operations");
    return of(batch.objects("operations", KvBatch.OPERATIONS_MAX));
  }

  public static ParsedKeys of(List<Fields> operations) {
    var reader = new KvReader(new UUID(0, 0), false);
    int writes = 0;
    long valueBytes = 0;
    for (var fields : operations) {
      var operation = reader.read(fields);
      if (operation instanceof KvOperation.Put put) {
        writes++;
        valueBytes += put.value().length();
      } else if (operation instanceof KvOperation.Incr) {
        writes++;
      }
    }
    return new ParsedKeys(operations.size(), writes, valueBytes);
  }
}
