package dev.queencell.broker.api.message;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.targets.TargetCall;
import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.Transactions.Ack;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.List;

/**
 * The parsed body of a single or batch acknowledgement request: the consumer group, and the
 * messages that it acknowledges.
 *
 * @param group never empty
 */
public record AckBody(String group, List<AckItem> items) {
  private static final String ITEMS = "acknowledgments";
  private static final String GROUP = "consumerGroup";

  /**
   * Reads the body of {@code POST /api/v1/ack}.
   *
   * @throws HttpProblem 400 naming the field that is wrong
   */
  static AckBody parseSingle(byte[] body, IgnoredFields ignored) {
    var reader = new ItemReader(body, "transactionId", null, ignored);
    var ack = reader.ack();
    reader.scan.end();
    return new AckBody(ack.group(), List.of(ack.item()));
  }

  /**
   * Reads the body of {@code POST /api/v1/ack/batch}.
   *
   * @throws HttpProblem 400 naming the field that is missing or wrong
   */
  static AckBody parseBatch(byte[] body, IgnoredFields ignored) {
    var reader = new ItemReader(body, ITEMS, null, ignored);
    var scan = reader.scan;
    scan.open();
    var group = PopRequest.QUEUE_MODE;
    List<Ack> acks = null;
    for (var field = scan.nextField(GROUP, ITEMS);
        field != null;
        field = scan.nextField(GROUP, ITEMS)) {
      switch (field) {
        case GROUP -> group = reader.group(GROUP);
        case ITEMS -> acks = reader.list(ITEMS, Limits.ACK_ITEMS_MAX, reader::ack);
        default -> reader.skipUnknown();
      }
    }
    scan.end();
    if (acks == null) {
      throw BodyScan.bad("acknowledgments is missing");
    }
    var items = new ArrayList<AckItem>(acks.size());
    for (var ack : acks) {
      if (!ack.group().equals(PopRequest.QUEUE_MODE) && !ack.group().equals(group)) {
        ignored.add(ITEMS + "[].", GROUP);
      }
      items.add(ack.item());
    }
    return new AckBody(group, items);
  }

  /** The same with the outcome of a target's call, if the request is the deliverer's. */
  AckBody sentIn(BrokerExchange exchange) {
    var call = TargetCall.parse(exchange.header(InternalHeader.TARGET.field));
    return call == null
        ? this
        : new AckBody(group, items.stream().map(item -> item.after(call)).toList());
  }
}
