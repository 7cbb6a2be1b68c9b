package dev.queencell.client;

import java.util.ArrayList;
import java.util.List;

/**
 * The result of {@link QueenClient#ackAndPop}: the outcome of the acks, and the next messages.
 *
 * @param repeated the proxy has sent the request twice, as after a restart of the broker, so the
 *     first attempt may have applied the acks that are refused now
 * @param popped empty when there was no message, when an ack was refused before one came, and when
 *     no pop was made
 * @param popRefused empty when the pop was made; else the code of the server's refusal, such as
 *     {@code rate_limited}, or {@link #NOT_SENT}. A {@link QueenClient#pop} then gets the messages
 *     or the full error
 */
public record AckAndPopResult(
    AckResult acked, boolean repeated, PopResult popped, String popRefused) {
  /** The acks were sent alone, because this pop can't be combined with them. */
  public static final String NOT_SENT = "not_sent";

  static AckAndPopResult parse(byte[] body, int expected, PopOrigin origin) {
    var rows = new Rows(body, PoppedMessage.COLUMNS, PopResult.FIELDS);
    var acknowledged = rows.field(PopResult.ACKNOWLEDGED);
    var refused = new ArrayList<AckResult.Refused>();
    for (var each : acknowledged.path("refused")) {
      refused.add(
          AckResult.Refused.of(
              each.path("index").asInt(0),
              each.path("code").asString(""),
              each.path("error").asString("")));
    }
    int succeeded = acknowledged.path("succeeded").asInt(0);
    if (succeeded + refused.size() != expected) {
      throw Json.malformed(
          "%d outcomes for %d acks".formatted(succeeded + refused.size(), expected));
    }
    return new AckAndPopResult(
        new AckResult(succeeded, acknowledged.path("deadLettered").asInt(0), List.copyOf(refused)),
        acknowledged.path("repeated").asBoolean(false),
        new PopResult(rows, origin),
        rows.field(PopResult.POP_REFUSED).asString(""));
  }
}
