package dev.queencell.loader.app;

import dev.queencell.client.AckBatch;
import dev.queencell.client.AckStatus;
import dev.queencell.client.PopResult;
import dev.queencell.client.PoppedMessage;
import dev.queencell.client.PushBatch;
import dev.queencell.client.QueenException;
import dev.queencell.client.TransactionBatch;
import dev.queencell.loader.account.Cause;
import dev.queencell.loader.account.Place;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.measure.Series;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.PollingWorker;
import java.util.ArrayList;
import java.util.List;

/**
 * A consumer of one group in the simulated order application. It handles each partition's part of a
 * pop separately. The billing group acks orders and pushes invoices (by default in one
 * transaction), the shipping group acks up to the first order that fails, and all other groups send
 * plain acks.
 */
final class AppConsumer extends PollingWorker {
  static final int BILLING = 0;
  static final int SHIPPING = 1;

  private final Member invoices;
  private final boolean transactions;
  private final Failures failures;
  private final AckBatch acks;
  private final PushBatch pushes = new PushBatch();
  private final TransactionBatch transaction = new TransactionBatch();

  /** The places of the messages being handled; null for the messages of other runs. */
  private final List<Place> places = new ArrayList<>();

  /** Adds a message to a push or to a transaction. */
  private interface MessageSink {
    void add(String queue, String partition, String id, byte[] payload, int offset, int length);
  }

  /** Makes a consumer for a group; the bench's last member reads the invoices. */
  AppConsumer(Bench bench, Member member, Failures failures) {
    super(bench, member, bench.pop(member));
    this.failures = failures;
    invoices = bench.members.getLast();
    transactions = bench.options.get(AppOptions.TRANSACTIONS);
    acks = new AckBatch(member.group());
  }

  @Override
  protected void handle(PopResult popped) {
    for (int from = 0; from < popped.size(); from += places.size()) {
      var part = popped.messages().subList(from, endOfPartition(popped, from));
      account(part);
      if (member.index() != BILLING) {
        complete(part);
      } else if (transactions) {
        bill(part);
      } else if (pushInvoices(part)) {
        complete(part);
      }
    }
  }

  private void account(List<PoppedMessage> part) {
    long received = bench.now();
    places.clear();
    for (var message : part) {
      places.add(read(message));
      if (places.getLast() != null) {
        // The stamp names the orders' account; every group has one of its own.
        stamp.tenant = member.index();
        boolean first = bench.tracker.deliver(member.index(), stamp).isFirst();
        delivered(first, message.payloadLength(), received);
      }
    }
  }

  private void bill(List<PoppedMessage> part) {
    transaction.clear();
    for (int i = 0; i < part.size(); i++) {
      transaction.ack(member.group(), part.get(i), AckStatus.COMPLETED);
      invoice(part.get(i), places.get(i), transaction::push);
    }
    long sent = bench.now();
    bench.meter().count(Counter.ACK_REQUESTS, 1, sent);
    try {
      var result = member.client().transaction(transaction);
      bench.meter().time(Series.ACK, bench.now() - sent, sent);
      if (result.committed()) {
        bench.meter().count(Counter.ACKED, part.size(), sent);
        invoicesAccepted();
        completed(places);
        return;
      }
      bench.meter().error("transaction", "rolled_back." + result.reason());
    } catch (QueenException e) {
      bench.meter().error("transaction", e.kind());
    }
    account.caused(Cause.ACKS_FAILED, part.size());
  }

  private void invoice(PoppedMessage order, Place place, MessageSink sink) {
    if (place != null) {
      bench.tracker.passOn(invoices.index(), place.partition(), place.sequence());
      var name = invoices.partitionName(place.partition());
      var bytes = order.payloadBuffer();
      sink.add(invoices.queue(), name, null, bytes, order.payloadOffset(), order.payloadLength());
    }
  }

  private void invoicesAccepted() {
    for (var place : places) {
      if (place != null) {
        bench.tracker.accept(invoices.index(), place.partition(), place.sequence());
      }
    }
  }

  /**
   * Pushes invoices outside a transaction: one that is pushed again because its ack failed is
   * stored twice.
   */
  private boolean pushInvoices(List<PoppedMessage> part) {
    pushes.clear();
    for (int i = 0; i < part.size(); i++) {
      invoice(part.get(i), places.get(i), pushes::add);
    }
    try {
      if (pushes.size() == 0 || member.client().push(pushes).allAccepted()) {
        invoicesAccepted();
        return true;
      }
      bench.meter().error("push_invoices", "status_failed");
    } catch (QueenException e) {
      bench.meter().error("push_invoices", e.kind());
    }
    account.caused(Cause.ACKS_FAILED, part.size());
    bench.tracker.tenant(invoices.index()).caused(Cause.ACKS_FAILED, part.size());
    return false;
  }

  /** Acks up to the first order that fails; that one is nacked, and the rest is redelivered. */
  private void complete(List<PoppedMessage> part) {
    acks.clear();
    int good = 0;
    while (good < part.size() && !fails(places.get(good))) {
      acks.add(part.get(good++), AckStatus.COMPLETED);
    }
    boolean nack = good < part.size();
    if (nack) {
      acks.add(part.get(good), AckStatus.FAILED, "shipping failed on purpose");
    }
    var result = ack(acks, part.size());
    if (result == null) {
      return;
    }
    completed(places.subList(0, good));
    if (nack) {
      account.caused(Cause.NACKED, part.size() - good);
      if (result.deadLettered() > 0) {
        failures.deadLettered(places.get(good));
        completed(List.of(places.get(good)));
      }
    }
  }

  private boolean fails(Place place) {
    return member.index() == SHIPPING && place != null && failures.fails(place);
  }
}
