package dev.queencell.client;

import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.PopResponse;
import dev.queencell.client.internal.work.Job;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A job: a consumed message with its decoded payload.
 *
 * @param popped the message as it came, for acks in transactions and for its other fields
 * @param <T> the type of the payload
 */
public record Message<T extends @Nullable Object>(T payload, PoppedMessage popped) {
  /**
   * Processes one message. Returning completes the message; throwing makes the broker deliver it
   * again, up to the queue's retry limit.
   *
   * @param <T> the type of the payload
   */
  @FunctionalInterface
  public interface Handler<T extends @Nullable Object> {
    void handle(Message<T> message) throws Exception;
  }

  /**
   * Makes a message by hand, to test a handler without a broker. It has no lease, and the offset 0.
   * {@link #complete} discards its follow-ups; to see them, take the message from a {@link
   * RecordingSender}.
   *
   * @param attempt 1 for a first delivery
   * @throws UncheckedIOException when the codec can't read the payload
   */
  public static <T extends @Nullable Object> Message<T> of(
      NewMessage sent, Codec<T> codec, int attempt) {
    return of(sent, codec, attempt, false);
  }

  /** The same for a message that may be on its {@linkplain #lastAttempt last attempt}. */
  public static <T extends @Nullable Object> Message<T> of(
      NewMessage sent, Codec<T> codec, int attempt, boolean lastAttempt) {
    return of(sent, codec, attempt, lastAttempt, new RecordingSender());
  }

  /** The same for a message whose follow-ups go to this sender. */
  static <T extends @Nullable Object> Message<T> of(
      NewMessage sent, Codec<T> codec, int attempt, boolean lastAttempt, Sender followUps) {
    var fields = Json.MAPPER.createObjectNode().put("partition", sent.partitionOrDefault());
    fields.put("transactionId", sent.identified().transactionId);
    fields.put("deliveryAttempt", attempt).put("lastAttempt", lastAttempt);
    var response = PopResponse.ofOne(sent.queue, fields, sent.headers(), sent.payload());
    var job = Job.allOf(response, () -> false).getFirst();
    var popped =
        new PoppedMessage(job, (_, next, _) -> job.complete(() -> followUps.sendAll(next)));
    try {
      return new Message<>(popped.decode(codec), popped);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public String queue() {
    return popped.queue();
  }

  public String partition() {
    return popped.partition();
  }

  /** Its position in its partition. */
  public long offset() {
    return popped.offset();
  }

  public String transactionId() {
    return popped.transactionId();
  }

  /** 1 on its first delivery. A {@code span} queue counts the deliveries of the whole batch. */
  public int attempt() {
    return popped.deliveryAttempt();
  }

  /**
   * Whether a failure of this run makes the job a dead letter. {@link #attempt} can't tell, since
   * it also counts expired leases. A job that keeps crashing its worker dies without such a run.
   */
  public boolean lastAttempt() {
    return popped.lastAttempt();
  }

  /** Completes the job and sends these follow-ups, as {@link #complete(List, Riders)} does. */
  public void complete(NewMessage... followUps) {
    complete(List.of(followUps));
  }

  /** The same with key-value operations. */
  public void complete(List<NewMessage> followUps, KvOperation... state) {
    var riders = new Riders();
    List.of(state).forEach(riders::add);
    complete(followUps, riders);
  }

  /**
   * Completes the job, sends its follow-ups and changes state, all in one transaction. So they take
   * effect once, however often the job runs. A follow-up whose transaction id is stored already is
   * left out. Temporary errors are retried for a minute. After this call has returned, the job
   * stays completed whatever its handler does.
   *
   * <p>Let an exception propagate: then either the transaction has committed, or the job fails as
   * usual. A handler that catches it and returns completes the job without the follow-ups.
   *
   * @throws RolledBackException when the cell refuses the transaction
   * @throws QueenException when the request fails for good
   * @throws IllegalStateException at a second call, and for a job that has no lease
   */
  public void complete(List<NewMessage> followUps, Riders state) {
    if (popped.completer == null) {
      throw new IllegalStateException(
          "only a worker's handler can complete its job; a target's job has no lease");
    }
    popped.completer.complete(popped, followUps, state);
  }

  /**
   * The same job, whose {@code complete} calls this function instead. A framework ties the
   * follow-ups to its own transactions with it.
   */
  public Message<T> completingWith(BiConsumer<List<NewMessage>, Riders> completion) {
    var other = new PoppedMessage(popped.row, (_, next, state) -> completion.accept(next, state));
    return new Message<>(payload, other);
  }

  /**
   * Whether its consume loop has begun to stop. A long handler polls this, and throws a {@link
   * PostponeException} to end early.
   */
  public boolean stopping() {
    return popped.stopping();
  }

  /** Empty when it has none. */
  public Map<String, String> headers() {
    return popped.headers();
  }
}
