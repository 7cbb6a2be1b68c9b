package dev.queencell.broker.api.message;

import dev.queencell.api.json.JsonScan.Kind;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.Transactions.Operation;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.storage.Slice;
import dev.queencell.http.TraceContext;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.List;

/**
 * The parsed body of a transaction request: its pushes and acknowledgements as one flat list, the
 * leases that it requires, and its key-value and timer operations. One invalid part refuses the
 * whole request. Payloads and ids are slices of the body.
 */
record TransactionBody(
    List<Operation> operations, List<String> requiredLeases, List<Fields> kv, List<Fields> timers) {
  private static final int REQUIRED_LEASES_MAX = Limits.TRANSACTION_OPERATIONS_MAX;

  /**
   * Parses a body.
   *
   * @param producer the authenticated producer, as UTF-8, or null; never taken from the body
   * @param trace the request's trace context; null for none
   * @throws HttpProblem 400 naming the field that is missing or wrong
   */
  static TransactionBody parse(
      byte[] body, Slice producer, TraceContext trace, IgnoredFields ignored) {
    return new Parser(new ItemReader(body, "operations", producer, ignored).tracedBy(trace)).read();
  }

  /** The messages that the operations push. */
  List<PushItem> pushes() {
    var items = new ArrayList<PushItem>();
    for (var operation : operations) {
      if (operation instanceof Push push) {
        items.add(push.item());
      }
    }
    return items;
  }

  /** The operations, with their messages tagged from {@code first} on; untagged if it is null. */
  List<Operation> tagged(PushTag first) {
    var tagged = new ArrayList<>(operations);
    for (int i = 0; first != null && i < tagged.size(); i++) {
      if (tagged.get(i) instanceof Push push) {
        tagged.set(i, push.withTag(first.plus(i)));
      }
    }
    return tagged;
  }

  private static final class Parser {
    private final BodyScan scan;
    private final ItemReader reader;
    private final List<String> leases = new ArrayList<>();

    /** Operations so far, with every item of a nested push. */
    private int count;

    Parser(ItemReader reader) {
      this.scan = reader.scan;
      this.reader = reader;
    }

    TransactionBody read() {
      scan.open();
      List<List<Operation>> operations = null;
      List<Fields> kv = List.of();
      List<Fields> timers = List.of();
      for (var field = nextField(); field != null; field = nextField()) {
        switch (field) {
          case "operations" -> {
            count = 0;
            operations = reader.list(field, Integer.MAX_VALUE, this::readOperation);
          }
          case "requiredLeases" -> readLeases();
          case "kv" ->
              kv =
                  Fields.of(field, scan.raw()).objects(field, Limits.TRANSACTION_KV_OPERATIONS_MAX);
          case "timers" ->
              timers = Fields.of(field, scan.raw()).objects(field, Limits.TIMER_OPERATIONS_MAX);
          default -> reader.skipUnknown();
        }
      }
      scan.end();
      if (operations == null) {
        throw BodyScan.bad("operations is missing");
      }
      if (operations.isEmpty() && kv.isEmpty() && timers.isEmpty()) {
        throw BodyScan.bad("operations is empty");
      }
      return new TransactionBody(
          operations.stream().flatMap(List::stream).toList(), leases, kv, timers);
    }

    private String nextField() {
      return scan.nextField("operations", "requiredLeases", "kv", "timers");
    }

    private void readLeases() {
      leases.clear();
      if (scan.skipNull()) {
        return;
      }
      if (scan.kind() != Kind.ARRAY) {
        throw BodyScan.bad("requiredLeases must be an array");
      }
      scan.open();
      while (scan.nextElement()) {
        if (scan.kind() != Kind.STRING) {
          throw BodyScan.bad("requiredLeases[%d] must be a string".formatted(leases.size()));
        }
        if (leases.size() == REQUIRED_LEASES_MAX) {
          throw BodyScan.bad("requiredLeases holds more than " + REQUIRED_LEASES_MAX + " leases");
        }
        leases.add(scan.text(leases.isEmpty() ? null : leases.getLast()));
      }
      leases.removeIf(String::isEmpty);
    }

    private List<Operation> readOperation() {
      // The type decides what the other fields mean, and may come after them.
      int start = scan.mark();
      String type = null;
      boolean nested = false;
      scan.open();
      for (var field = scan.nextField("type", "items");
          field != null;
          field = scan.nextField("type", "items")) {
        if (field.equals("type") && scan.kind() == Kind.STRING) {
          type = scan.text("push");
        } else {
          nested |= field.equals("items") && scan.kind() != Kind.NULL;
          scan.skip();
        }
      }
      scan.back(start);
      return switch (type) {
        case "push" -> nested ? readNested() : List.of(counted(reader.transactionPush()));
        case "ack" -> List.of(counted(reader.ack()));
        case null -> throw reader.wrong("type", "is missing; expected push or ack");
        default -> throw reader.wrong("type", "is '%s'; expected push or ack".formatted(type));
      };
    }

    private List<Operation> readNested() {
      List<Operation> pushes = List.of();
      scan.open();
      for (var field = scan.nextField("items"); field != null; field = scan.nextField("items")) {
        if (field.equals("items")) {
          // The last value of a repeated field wins.
          count -= pushes.size();
          pushes = reader.list(field, Integer.MAX_VALUE, () -> counted(reader.transactionPush()));
        } else {
          reader.skipUnknown();
        }
      }
      return List.copyOf(pushes);
    }

    private Operation counted(Operation operation) {
      if (++count > Limits.TRANSACTION_OPERATIONS_MAX) {
        throw BodyScan.bad("more than %d operations".formatted(Limits.TRANSACTION_OPERATIONS_MAX));
      }
      return operation;
    }
  }
}
