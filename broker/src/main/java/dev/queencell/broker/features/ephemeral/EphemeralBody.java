package dev.queencell.broker.features.ephemeral;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.stream.Stream;

/**
 * Parses the body of any POST to the ephemeral (in-memory) queue API. Payloads are copied out byte
 * for byte. An invalid body causes a 400.
 */
final class EphemeralBody {
  private static final int NAME_BYTES_MAX = 512;
  private static final byte[] HEADERS = JsonOut.ascii(",\"headers\":");

  record Ack(String id, boolean completed) {}

  final String queue;
  final String partition;
  final String group;

  private final Fields fields;

  EphemeralBody(Fields body) {
    fields = body;
    MissingFeatures.refuse(fields);
    queue = nameOr(null, "queue");
    partition = nameOr(PushItem.DEFAULT_PARTITION, "partition");
    group = nameOr(PopRequest.QUEUE_MODE, "group");
  }

  private String nameOr(String fallback, String field) {
    return name(fields.textOr("", field, NAME_BYTES_MAX), field, fallback);
  }

  /**
   * Checks a name.
   *
   * @param fallback for an absent or empty name; null when the name is required
   */
  static String name(String name, String where, String fallback) {
    boolean absent = name == null || name.isEmpty();
    if (absent && fallback != null) {
      return fallback;
    }
    var problem = absent ? "is missing" : Names.problemOf(name, NAME_BYTES_MAX);
    if (problem != null) {
      throw HttpProblem.badRequest(where + " " + problem);
    }
    return name;
  }

  List<byte[]> payloads() {
    return list("messages").map(EphemeralBody::payload).toList();
  }

  List<Ack> acks() {
    return list("acks").map(EphemeralBody::ack).toList();
  }

  Options options() {
    return fields.has("options") ? Options.read(fields.object("options")) : Options.DEFAULTS;
  }

  /** The fields of a configure call that have no effect. */
  Stream<String> namesBesideOptions() {
    return fields.names().stream().filter(name -> !name.equals("queue") && !name.equals("options"));
  }

  String optionsAsSent() {
    return fields.has("options") ? fields.raw("options").text() : "{}";
  }

  private Stream<Fields> list(String name) {
    return fields.require(name).objects(name, Limits.BATCH_MAX).stream();
  }

  /**
   * The text that a pop writes after {@code "payload":}. A message's headers follow its payload
   * there, so that they count towards every bound on bytes.
   */
  private static byte[] payload(Fields message) {
    var payload = message.raw("payload");
    if (payload == null || payload.length() > Limits.MESSAGE_BYTES_MAX) {
      throw message.wrong(
          "payload", "must be a value of at most " + Limits.MESSAGE_BYTES_MAX + " bytes");
    }
    var headers = message.headers();
    if (headers == null) {
      return payload.toBytes();
    }
    return new JsonOut(payload.length() + HEADERS.length + headers.length())
        .raw(payload)
        .raw(HEADERS)
        .raw(headers)
        .toBytes();
  }

  private static Ack ack(Fields ack) {
    var status = ack.textOr("completed", "status", NAME_BYTES_MAX);
    if (!List.of("completed", "failed", "retry").contains(status)) {
      throw ack.wrong("status", "must be completed, failed or retry");
    }
    return new Ack(ack.text("id", NAME_BYTES_MAX), status.equals("completed"));
  }
}
