package dev.queencell.client.spring;

import dev.queencell.client.NewMessage;
import dev.queencell.client.PushStatus;
import dev.queencell.client.QueenClient;
import dev.queencell.client.Receipt;
import dev.queencell.client.SendException;
import dev.queencell.client.Sender;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanCreationNotAllowedException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.function.SingletonSupplier;

/**
 * The Spring bean that sends objects as messages. A send returns when the message is durable.
 * Concurrent sends share requests, and retry temporary errors until no message has been stored for
 * a minute; see {@link QueenClient#send(NewMessage)}. Thread-safe.
 *
 * <p>In a transaction that is not read-only, a message is sent if and only if that commits, and its
 * receipt is {@link PushStatus#DEFERRED}. On PostgreSQL a template that is a bean stores it in the
 * transaction, in an outbox. Otherwise the commit sends it, and throws a {@link SendException} with
 * the unsent messages if that fails.
 *
 * <p>Any other message joins the outbox if committed ones of its named partition wait there, and is
 * deferred too. So such a send throws if the outbox can't be read within the send's timeout, or
 * within 5 s if it has none.
 */
public class QueenTemplate {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final Duration OUTBOX_CHECK = Duration.ofSeconds(5);

  /** Makes a call of the application without regard to any transaction. */
  private interface Immediately {
    List<Receipt> send(List<NewMessage> messages);
  }

  private final Sender client;
  private final PayloadCodecs codecs;

  /** Waits at most the given time until a send may begin, and returns the remaining time. */
  private final UnaryOperator<Duration> gate;

  private volatile Supplier<@Nullable Outbox> outbox = () -> null;
  private volatile String name = "";

  /** Sends through any sender, such as a test's {@link dev.queencell.client.RecordingSender}. */
  public QueenTemplate(Sender client, PayloadCodecs codecs) {
    this(client, codecs, UnaryOperator.identity());
  }

  QueenTemplate(Sender client, PayloadCodecs codecs, UnaryOperator<Duration> gate) {
    this.client = client;
    this.codecs = codecs;
    this.gate = gate;
  }

  /** Sends to the partition {@code Default}. */
  public Receipt send(String queue, Object payload) {
    return send(message(queue, payload));
  }

  public Receipt send(String queue, @Nullable String partition, Object payload) {
    return send(message(queue, payload).partition(partition));
  }

  public Receipt send(NewMessage message) {
    return sendOrDefer(
            List.of(message),
            all -> sendInOrder(all, OUTBOX_CHECK, one -> List.of(sendNow(one.getFirst()))))
        .getFirst();
  }

  /**
   * Retries until a timeout, as {@link QueenClient#send(NewMessage, Duration)} does. An outbox
   * retries without one.
   */
  public Receipt send(NewMessage message, Duration timeout) {
    return sendOrDefer(List.of(message), one -> sendWithin(one, timeout)).getFirst();
  }

  /** Sends many messages in order, as {@link QueenClient#sendAll} does. */
  public List<Receipt> sendAll(List<NewMessage> messages) {
    return sendOrDefer(messages, all -> sendInOrder(all, OUTBOX_CHECK, this::sendAllNow));
  }

  private List<Receipt> sendWithin(List<NewMessage> one, Duration timeout) {
    long sinceNanos = System.nanoTime();
    return sendInOrder(
        one,
        timeout,
        _ -> {
          var left = timeout.minusNanos(System.nanoTime() - sinceNanos);
          return List.of(
              client.send(one.getFirst(), gate.apply(left.isPositive() ? left : Duration.ZERO)));
        });
  }

  private Receipt sendNow(NewMessage message) {
    var left = gate.apply(PATIENCE);
    return left.isPositive() ? client.send(message) : client.send(message, left);
  }

  private List<Receipt> sendAllNow(List<NewMessage> messages) {
    var left = gate.apply(PATIENCE);
    return left.isPositive()
        ? client.sendAll(messages)
        : messages.stream().map(message -> client.send(message, left)).toList();
  }

  private List<Receipt> sendOrDefer(List<NewMessage> messages, Immediately now) {
    var encoded = messages.stream().map(message -> message.encoded(codecs::of)).toList();
    if (!Transactions.isWriting()) {
      return now.send(encoded);
    }
    var checked = encoded.stream().map(message -> message.identified().checked()).toList();
    var store = outbox.get();
    if (store == null || !store.add(name, client, checked, () -> now.send(checked))) {
      if (!AfterCommit.isAhead()) {
        return now.send(checked);
      }
      AfterCommit.current().add(checked, now::send);
    }
    return checked.stream().map(QueenTemplate::deferred).toList();
  }

  /** Sends to the cell those messages that overtake no row of the outbox, and stores the others. */
  private List<Receipt> sendInOrder(
      List<NewMessage> messages, Duration checkTimeout, Immediately toCell) {
    var store = messages.stream().anyMatch(each -> each.partition() != null) ? outbox.get() : null;
    if (store == null) {
      return toCell.send(messages);
    }
    var stored = store.addBehindWaiting(name, client, messages, checkTimeout);
    var rest =
        IntStream.range(0, messages.size())
            .filter(i -> stored.get(i) == null)
            .mapToObj(messages::get)
            .toList();
    var receipts = (rest.isEmpty() ? List.<Receipt>of() : toCell.send(rest)).iterator();
    return stored.stream().map(each -> each == null ? receipts.next() : deferred(each)).toList();
  }

  private static Receipt deferred(NewMessage message) {
    return new Receipt(message.transactionId(), PushStatus.DEFERRED);
  }

  /**
   * Stores the sends of transactions in the application's outbox, if it has one. That is looked up
   * late, since it waits for the migrations, which may need this bean.
   */
  void use(ObjectProvider<Outbox> provider, String beanName) {
    name = beanName;
    outbox =
        SingletonSupplier.ofNullable(() -> {
          try {
            return provider.getIfAvailable();
          } catch (BeanCreationNotAllowedException closing) {
            // A send of a @PreDestroy method leaves at once.
            return null;
          }
        });
  }

  Sender sender() {
    return client;
  }

  /**
   * A message to which partition, headers or a delay can be added. It has a transaction id, so that
   * sending it again after a failure stores it once.
   */
  public NewMessage message(String queue, Object payload) {
    return NewMessage.of(queue, codecs.of(payload.getClass()), payload).identified();
  }
}
