package dev.queencell.client;

import dev.queencell.client.internal.json.PushBody;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds the body of a request that pushes a batch of messages, directly as JSON bytes. Reusable
 * after {@link #clear()}; not thread-safe.
 */
public final class PushBatch extends Batch {
  private final PushBody body = (PushBody) items;

  public PushBatch() {
    super(new PushBody());
  }

  /** Reserves capacity for this many more bytes of items; a batch otherwise grows by doubling. */
  public PushBatch withRoomFor(int bytes) {
    body.json.reserve(bytes);
    return this;
  }

  /**
   * Adds a message.
   *
   * @param partition null takes the queue's {@code Default}
   * @param transactionId deduplication key; null lets the broker generate one
   * @param payload holds one JSON value, taken as it is: text that is not JSON spoils the whole
   *     request
   */
  public PushBatch add(
      String queue,
      @Nullable String partition,
      @Nullable String transactionId,
      byte[] payload,
      int payloadOffset,
      int payloadLength) {
    body.begin(queue, partition);
    body.endMessage(transactionId, payload, payloadOffset, payloadLength);
    return this;
  }

  /** Adds a message that may have headers and a delay. */
  public PushBatch add(NewMessage message) {
    body.begin(message.queue, message.partition).raw(message.optionalFields());
    endMessage(message);
    return this;
  }

  /** Adds a message with a whole array as its payload. */
  public PushBatch add(String queue, @Nullable String partition, byte[] payload) {
    return add(queue, partition, null, payload, 0, payload.length);
  }

  /** Empties it for the next request. */
  public PushBatch clear() {
    empty();
    return this;
  }

  PushResult send(ClientContext context) {
    encode(context.codecs());
    return body.send(json -> context.postBatch(PushBody.PATH, json, parser()));
  }

  /** Gives the batch to {@code reuse} as soon as no attempt can need it. */
  PushResult send(ClientContext context, Consumer<PushBatch> reuse) {
    Runnable free = () -> reuse.accept(clear());
    var requests = context.requests();
    if (requests.attemptsMax() > 1) {
      var result = send(context);
      free.run();
      return result;
    }
    encode(context.codecs());
    return context.observed(
        ClientContext.ANY_QUEUES,
        trace ->
            requests
                .traced(trace)
                .postOnce(PushBody.PATH, body.closed(), Long.MAX_VALUE, free, parser()));
  }

  private Function<byte[], PushResult> parser() {
    int sent = size();
    return response -> new PushResult(response, sent);
  }
}
