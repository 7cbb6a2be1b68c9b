package dev.queencell.client;

import dev.queencell.client.internal.json.PushBody;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A fake {@link Sender} that records the sent messages, for a test without a broker. Like a queue,
 * it stores a transaction id once in each partition. It records the follow-ups of its jobs, but no
 * key-value operations or timers. Thread-safe.
 */
public final class RecordingSender implements Sender, JobStates {
  private record Id(String queue, String partition, String transactionId) {}

  private final Map<Id, NewMessage> sent = new LinkedHashMap<>();

  @Override
  public synchronized Receipt send(NewMessage message) {
    var identified = message.encoded(Codec::json).identified();
    var id = new Id(message.queue, message.partitionOrDefault(), identified.transactionId);
    boolean isNew = sent.putIfAbsent(id, identified) == null;
    return new Receipt(identified.transactionId, isNew ? PushStatus.QUEUED : PushStatus.DUPLICATE);
  }

  @Override
  public Receipt send(NewMessage message, Duration timeout) {
    return send(message);
  }

  /** {@code WAITING} for a message that was sent here, and {@code UNKNOWN} for any other. */
  @Override
  public synchronized JobState job(JobQuery query) {
    var partition = PushBody.partitionOrDefault((String) query.parameters.get("partition"));
    var id = new Id(query.queue, partition, query.transactionId);
    return JobState.of(sent.containsKey(id) ? JobState.State.WAITING : JobState.State.UNKNOWN);
  }

  /**
   * The messages sent to a queue so far, in order, as a handler would get them. The follow-ups of
   * their {@link Message#complete} are recorded here too; its operations on state are not applied.
   */
  public <T> List<Message<T>> sent(String queue, Class<T> type) {
    return sent(queue, Codec.json(type));
  }

  /** The same with any codec. */
  public synchronized <T extends @Nullable Object> List<Message<T>> sent(
      String queue, Codec<T> codec) {
    return sent.values().stream()
        .filter(message -> message.queue.equals(queue))
        .map(message -> Message.of(message, codec, 1, false, this))
        .toList();
  }
}
