package dev.queencell.broker.ephemeral;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.broker.json.BodyScan.Kind;
import dev.queencell.broker.store.Slice;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import tools.jackson.databind.node.ObjectNode;

/** The body of any POST of this family. Payloads are copied out byte for byte. Refusals are 400. */
final class EphemeralBody {
  private static final int NAME_BYTES_MAX = 512;
  private static final int OPTIONS_BYTES_MAX = 4_096;
  private static final String[] FIELDS = {
    "queue", "partition", "group", "messages", "acks", "options"
  };

  record Ack(String id, boolean completed) {}

  String queue;
  String partition = Names.DEFAULT_PARTITION;
  String group = PopRequest.QUEUE_MODE;
  ObjectNode options = Json.object();

  private final BodyScan scan;
  private List<byte[]> payloads;
  private List<Ack> acks;

  EphemeralBody(byte[] body) {
    scan = new BodyScan(body);
    open(Kind.OBJECT, "the body must be an object");
    for (var field = scan.nextField(FIELDS); field != null; field = scan.nextField(FIELDS)) {
      if (scan.skipNull()) {
        continue;
      }
      switch (field) {
        case "queue" -> queue = text(field);
        case "partition" -> partition = name(text(field), field, partition);
        case "group" -> group = name(text(field), field, group);
        case "messages" -> payloads = list(field, this::readPayload);
        case "acks" -> acks = list(field, this::readAck);
        case "options" -> options = readOptions();
        default -> scan.skip();
      }
    }
    scan.end();
    queue = name(queue, "queue", null);
  }

  List<byte[]> payloads() {
    return required(payloads, "messages");
  }

  List<Ack> acks() {
    return required(acks, "acks");
  }

  /**
   * Checks a name.
   *
   * @param fallback for an absent or empty name; null when the name is required
   */
  static String name(String name, String where, String fallback) {
    if (name == null || name.isEmpty()) {
      return required(fallback, where);
    }
    var problem = Names.problemOf(name, NAME_BYTES_MAX);
    if (problem != null) {
      throw HttpProblem.badRequest(where + " " + problem);
    }
    return name;
  }

  private static <T> T required(T value, String where) {
    if (value == null) {
      throw HttpProblem.badRequest(where + " is required");
    }
    return value;
  }

  private <T> List<T> list(String where, Supplier<T> element) {
    var wanted = where + " must be a list of at most " + Limits.BATCH_MAX + " objects";
    open(Kind.ARRAY, wanted);
    var list = new ArrayList<T>();
    while (scan.nextElement()) {
      if (list.size() == Limits.BATCH_MAX) {
        throw BodyScan.bad(wanted);
      }
      open(Kind.OBJECT, wanted);
      list.add(element.get());
    }
    return list;
  }

  private byte[] readPayload() {
    Slice payload = null;
    for (var field = scan.nextField("payload"); field != null; field = scan.nextField("payload")) {
      var value = scan.raw();
      payload = field.equals("payload") ? value : payload;
    }
    if (required(payload, "messages[].payload").length() > Limits.MESSAGE_BYTES_MAX) {
      throw BodyScan.bad("a payload has at most " + Limits.MESSAGE_BYTES_MAX + " bytes");
    }
    return payload.toBytes();
  }

  private Ack readAck() {
    String id = null;
    var status = "completed";
    for (var field = scan.nextField("id", "status");
        field != null;
        field = scan.nextField("id", "status")) {
      switch (field) {
        case "id" -> id = Names.text(text("acks[].id"), "acks[].id");
        case "status" -> status = scan.skipNull() ? status : text("acks[].status");
        default -> scan.skip();
      }
    }
    if (!List.of("completed", "failed", "retry").contains(status)) {
      throw BodyScan.bad("acks[].status must be completed, failed or retry");
    }
    return new Ack(required(id, "acks[].id"), status.equals("completed"));
  }

  private ObjectNode readOptions() {
    boolean isObject = scan.kind() == Kind.OBJECT;
    var raw = scan.raw();
    if (!isObject || raw.length() > OPTIONS_BYTES_MAX) {
      throw BodyScan.bad("options must be an object of at most " + OPTIONS_BYTES_MAX + " bytes");
    }
    return Json.readObject(raw.toBytes());
  }

  private String text(String where) {
    if (scan.kind() != Kind.STRING) {
      throw BodyScan.bad(where + " must be a string");
    }
    return scan.text(null);
  }

  private void open(Kind kind, String wanted) {
    if (scan.kind() != kind) {
      throw BodyScan.bad(wanted);
    }
    scan.open();
  }
}
