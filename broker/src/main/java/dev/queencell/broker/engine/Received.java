package dev.queencell.broker.engine;

import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * One delivered message, with its decrypted content, from a queue with a lease for each message.
 *
 * @param deliveries so far, with this one
 * @param createdAtMicros when it was stored
 * @param index its place in its stored batch; 0 when the message was read alone
 * @param frame a reader that is positioned on the stored message
 * @param payload as its producer sent it
 * @param headers as its producer sent them; null for none
 */
public record Received(
    Handle handle,
    String partition,
    int deliveries,
    long firstDeliveredMicros,
    long createdAtMicros,
    int index,
    Frames.Reader frame,
    Slice payload,
    Slice headers,
    Timeline timeline) {

  /** A receipt handle: identifies one delivery of a message, also across restarts and moves. */
  public record Handle(UUID partitionId, long offset, UUID leaseId) {}

  /** A new deadline for a message, in seconds from now; 0 makes the message visible. */
  public record VisibilityChange(Handle handle, int seconds) {}

  /**
   * The messages of a result.
   *
   * @param opened decrypts what is sealed, and returns other text and null unchanged
   */
  public static List<Received> of(
      PopResult result, UnaryOperator<Slice> opened, Timeline timeline) {
    var messages = new ArrayList<Received>();
    for (var claim : result.claims()) {
      for (var run : claim.runs()) {
        for (int i = 0; i < run.count(); i++) {
          var frame = Frames.at(run.frames(), run.skip() + i);
          messages.add(
              new Received(
                  new Handle(claim.partitionId(), run.firstOffset() + i, result.leaseId()),
                  claim.partition(),
                  run.deliveries(),
                  run.firstDeliveredMicros(),
                  run.createdAtMicros(),
                  run.skip() + i,
                  frame,
                  opened.apply(frame.payload()),
                  opened.apply(frame.headers()),
                  timeline));
        }
      }
    }
    return messages;
  }
}
