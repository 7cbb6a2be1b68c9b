package dev.queencell.client.internal.work;

import dev.queencell.client.AckResult;
import dev.queencell.client.AckStatus;
import dev.queencell.client.internal.http.Hangup;
import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.http.Reuse;
import dev.queencell.client.internal.json.AckBody;
import dev.queencell.client.internal.json.AckResponse;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.client.internal.json.MessageRow;
import dev.queencell.client.internal.json.PopResponse;
import java.util.Map;
import java.util.function.Function;

/** The requests that pop, ack and renew leases, as documented in {@code QueenClient}. */
public record ConsumerRequests(Requests requests) {
  public ConsumerRequests {
    requests = requests.reusing(Reuse.FRESH);
  }

  /** The outcome of a pop that has carried acks; see {@code AckAndPopResult}. */
  public record AckedPop(AckResult acked, boolean repeated, PopResponse popped, String popRefused) {
    public static final String NOT_SENT = "not_sent";
  }

  /** The hangup may be null. */
  @SuppressWarnings("ReferenceEquality") // an empty body of another status is malformed
  public PopResponse pop(PopQuery pop, Hangup hangup) {
    Function<byte[], PopResponse> parser =
        json -> json == Requests.NO_CONTENT ? PopResponse.EMPTY : pop.parse(json);
    return requests.send("GET", pop.target(), null, pop.waitMs(), hangup, parser);
  }

  public AckResult ack(AckBody acks) {
    Function<byte[], AckResult> parser = json -> AckResponse.parse(json, acks.size());
    return acks.send(body -> requests.post("/api/v1/ack/batch", body, parser));
  }

  public AckResult ack(String group, MessageRow message, AckStatus status, String error) {
    var body = AckBody.writeItem(new JsonBytes(256), group, message, status, error).raw('}');
    return requests.post("/api/v1/ack", body, json -> AckResponse.parse(json, 1));
  }

  public AckedPop ackAndPop(AckBody acks, PopQuery pop, Hangup hangup) {
    int bytesMax = pop.waitMs() > 0 ? PopQuery.WAITING_BODY_BYTES_MAX : PopQuery.BODY_BYTES_MAX;
    if (acks.size() == 0 || acks.sizeBytes() > bytesMax || !pop.carriesAcks()) {
      return new AckedPop(ack(acks), false, PopResponse.EMPTY, AckedPop.NOT_SENT);
    }
    Function<byte[], AckedPop> parser =
        json -> {
          var popped = pop.parse(json);
          var acknowledged = popped.acknowledged();
          boolean repeated = acknowledged.path("repeated").asBoolean(false);
          return new AckedPop(
              AckResponse.of(acknowledged, acks.size()), repeated, popped, popped.popRefused());
        };
    return acks.send(
        body -> requests.send("POST", pop.target(), body, pop.waitMs(), hangup, parser));
  }

  public int extendLease(String leaseId, int seconds) {
    var path = "/api/v1/lease/" + Requests.encode(leaseId) + "/extend";
    return requests.post(path, Map.of("seconds", seconds), Json::tree).path("renewed").asInt(0);
  }
}
