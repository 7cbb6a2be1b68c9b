package dev.queencell.broker.api.message;

import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.features.kv.ParsedKeys;
import dev.queencell.broker.features.timers.ParsedTimers;
import java.util.List;
import java.util.stream.Stream;

/** Exposes the broker's parsers of pushes and transactions to the proxy's tests. */
public final class ParsedPushes {
  private ParsedPushes() {}

  public static List<PushItem> ofPush(byte[] body) {
    return PushBody.parse(body, null, null, new IgnoredFields());
  }

  public static ParsedKeys keysOfTransaction(byte[] body) {
    return ParsedKeys.of(TransactionBody.parse(body, null, null, new IgnoredFields()).kv());
  }

  /** The pushes of a transaction, and then the timers that it schedules. */
  public static List<PushItem> ofTransaction(byte[] body) {
    var transaction = TransactionBody.parse(body, null, null, new IgnoredFields());
    var pushes =
        transaction.operations().stream()
            .flatMap(one -> one instanceof Push push ? Stream.of(push.item()) : Stream.empty());
    return Stream.concat(pushes, ParsedTimers.of(transaction.timers()).stream()).toList();
  }
}
