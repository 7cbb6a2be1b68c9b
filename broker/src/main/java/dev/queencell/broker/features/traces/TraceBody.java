package dev.queencell.broker.features.traces;

import dev.queencell.api.json.JsonScan.Kind;
import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.engine.History;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * Parses the body of a request that records a trace, an event that a client attaches to a message.
 * The event's data is kept as it was sent. Its names, the labels by which it can be looked up, are
 * deduplicated.
 */
final class TraceBody {
  private static final String EVENT_TYPE_DEFAULT = "info";
  private static final String[] FIELDS = {
    "transactionId", "partitionId", "data", "consumerGroup", "eventType", "traceNames"
  };

  private TraceBody() {}

  /**
   * Reads a body.
   *
   * @throws HttpProblem 400 naming the field that is missing or wrong
   */
  static History.Trace parse(byte[] body, IgnoredFields ignored) {
    var scan = new BodyScan(body);
    if (scan.kind() != Kind.OBJECT) {
      throw BodyScan.bad("expected an object");
    }
    scan.open();
    Slice transactionId = null;
    String partitionId = null;
    String group = null;
    String eventType = null;
    Slice data = null;
    var names = List.<String>of();
    for (var field = scan.nextField(FIELDS); field != null; field = scan.nextField(FIELDS)) {
      switch (field) {
        case "transactionId" -> transactionId = transactionId(scan);
        case "partitionId" -> partitionId = text(scan, field);
        case "consumerGroup" -> group = text(scan, field);
        case "eventType" -> eventType = text(scan, field);
        case "data" -> data = scan.skipNull() ? null : scan.raw();
        case "traceNames" -> names = names(scan);
        default -> ignored.skip("", scan);
      }
    }
    scan.end();
    if (transactionId == null || transactionId.length() == 0 || partitionId == null) {
      throw HttpProblem.badRequest("transactionId and partitionId are required");
    }
    if (data == null) {
      throw HttpProblem.badRequest("data is required");
    }
    if (data.length() > TraceRoutes.DATA_BYTES_MAX) {
      throw HttpProblem.badRequest(
          "data is %d bytes long; the limit is %d bytes"
              .formatted(data.length(), TraceRoutes.DATA_BYTES_MAX));
    }
    return new History.Trace(
        partitionId,
        transactionId,
        group == null ? PopRequest.QUEUE_MODE : group,
        eventType == null ? EVENT_TYPE_DEFAULT : eventType,
        data.text(),
        names);
  }

  private static Slice transactionId(BodyScan scan) {
    if (!isString(scan, "transactionId")) {
      return null;
    }
    var id = scan.utf8();
    if (id == null) {
      throw BodyScan.bad("transactionId holds a lone surrogate");
    }
    if (id.length() > Limits.TRANSACTION_ID_BYTES_MAX) {
      throw BodyScan.bad(
          "transactionId is %d UTF-8 bytes long; the limit is %d bytes"
              .formatted(id.length(), Limits.TRANSACTION_ID_BYTES_MAX));
    }
    return id;
  }

  /** Whether a string follows. Skips a null, and refuses any other value. */
  private static boolean isString(BodyScan scan, String where) {
    if (scan.kind() != Kind.STRING && scan.kind() != Kind.NULL) {
      throw BodyScan.bad(where + " must be a string");
    }
    return !scan.skipNull();
  }

  /** A string that is checked like a name; null for null or an empty one. */
  private static String text(BodyScan scan, String where) {
    var text = isString(scan, where) ? Names.text(scan.text(null), where) : "";
    return text.isEmpty() ? null : text;
  }

  private static List<String> names(BodyScan scan) {
    var names = new LinkedHashSet<String>();
    if (scan.kind() != Kind.ARRAY) {
      var name = text(scan, "traceNames");
      return name == null ? List.of() : List.of(name);
    }
    scan.open();
    while (scan.nextElement()) {
      var name = text(scan, "traceNames[" + names.size() + "]");
      if (name != null) {
        names.add(name);
      }
      if (names.size() > TraceRoutes.NAMES_MAX) {
        throw BodyScan.bad("traceNames holds more than " + TraceRoutes.NAMES_MAX + " names");
      }
    }
    return new ArrayList<>(names);
  }
}
