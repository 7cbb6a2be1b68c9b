package dev.queencell.client.internal.json;

import dev.queencell.client.AckResult;
import dev.queencell.client.AckResult.Refused;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** Parses the outcome of acks. */
public final class AckResponse {
  private static final byte[][] COLUMNS = Rows.columns("success", "dlq", "error", "code");
  private static final int SUCCESS = 0;
  private static final int DLQ = 1;
  private static final int ERROR = 2;
  private static final int CODE = 3;

  private AckResponse() {}

  public static AckResult parse(byte[] body, int expected) {
    var rows = new Rows(body, Rows.Shape.ARRAY_OR_ONE_ROW, COLUMNS);
    if (rows.size() != expected) {
      throw Json.malformed("%d rows for %d acks".formatted(rows.size(), expected));
    }
    var refused = new ArrayList<Refused>();
    int deadLettered = 0;
    for (int i = 0; i < expected; i++) {
      if (!rows.isTrue(i, SUCCESS)) {
        refused.add(refused(i, rows.string(i, CODE), rows.string(i, ERROR)));
      } else if (rows.isTrue(i, DLQ)) {
        deadLettered++;
      }
    }
    return new AckResult(expected - refused.size(), deadLettered, List.copyOf(refused));
  }

  /** The outcome of the acks that a pop has carried. */
  public static AckResult of(JsonNode acknowledged, int expected) {
    var refused = new ArrayList<Refused>();
    for (var each : acknowledged.path("refused")) {
      var code = each.path("code").asString("");
      refused.add(refused(each.path("index").asInt(0), code, each.path("error").asString("")));
    }
    int succeeded = acknowledged.path("succeeded").asInt(0);
    if (succeeded + refused.size() != expected) {
      throw Json.malformed(
          "%d outcomes for %d acks".formatted(succeeded + refused.size(), expected));
    }
    return new AckResult(
        succeeded, acknowledged.path("deadLettered").asInt(0), List.copyOf(refused));
  }

  private static Refused refused(int index, String code, String error) {
    return new Refused(index, code.equals(Codes.LEASE_EXPIRED) ? AckResult.LEASE_EXPIRED : error);
  }
}
