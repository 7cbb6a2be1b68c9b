package dev.queencell.client;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.queencell.client.internal.json.Json;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Names the dead letters that {@link QueenClient#replay} sends again, and where to. Immutable: each
 * method returns a changed copy.
 */
public final class Replay {
  /**
   * The progress of a replay, which runs in the cell.
   *
   * @param state {@code running}, {@code done}, {@code stopped} or {@code failed}
   * @param total the dead letters that matched at its start
   * @param waitsFor why a running replay is stalled
   * @param error why it has failed
   */
  public record Status(
      @JsonProperty("job") String id,
      String state,
      long total,
      long moved,
      long skipped,
      long remaining,
      @Nullable String waitsFor,
      @Nullable String error) {}

  final Map<String, Object> fields;

  private Replay(Map<String, Object> fields) {
    this.fields = fields;
  }

  /** All dead letters of a queue. */
  public static Replay of(String queue) {
    return new Replay(Map.of("queue", queue));
  }

  /** Only those of this consumer group. */
  public Replay group(String name) {
    return with("consumerGroup", name);
  }

  /** Only those with this cause: their error without stack frames, with ids and numbers masked. */
  public Replay signature(String cause) {
    return with("signature", cause);
  }

  /** At most this many, oldest first. */
  public Replay limit(int messages) {
    return with("limit", messages);
  }

  /** The most messages a second; 100 by default. */
  public Replay perSecond(int messages) {
    return with("perSecond", messages);
  }

  /** Sends them to another queue, so that the groups of their own don't get them again. */
  public Replay toQueue(String queue) {
    return with("toQueue", queue);
  }

  /** Accepts that groups which have not failed a message get it again too. */
  public Replay allGroups() {
    return with("allGroups", true);
  }

  private Replay with(String name, Object value) {
    return new Replay(Json.with(fields, name, Objects.requireNonNull(value, name)));
  }
}
