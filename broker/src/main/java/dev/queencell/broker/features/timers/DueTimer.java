package dev.queencell.broker.features.timers;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.platform.HttpProblem;
import java.util.Base64;
import java.util.concurrent.TimeUnit;

/**
 * A timer that is due, with the message that it will push. It is prepared outside the broker's
 * single writer thread, since decrypting a payload and counting a cron schedule's runs after a long
 * outage take time.
 *
 * @param runs the due runs of a schedule; null for a one-shot timer
 * @param problem why it can't fire, in which case the message holds the undecoded payload; or null
 */
record DueTimer(
    Entry entry,
    PendingTimer timer,
    Schedule.Due runs,
    PushItem message,
    String problem,
    boolean decrypted) {

  static DueTimer of(Entry entry, long wallMicros, PayloadCipher cipher) {
    var timer = PendingTimer.of(entry);
    var stored = entry.value();
    var opened = timer.sealed() ? cipher.open(stored, 0, stored.length) : stored;
    var plain =
        opened != null && timer.payloadZstd() && !timer.encrypted() ? unpacked(opened) : opened;
    String problem = null;
    if (plain == null) {
      problem =
          opened == null
              ? "no encryption key of this broker decrypts the payload"
              : "the payload is not a zstd frame of at most "
                  + PendingTimer.PAYLOAD_BYTES_MAX
                  + " bytes";
    }
    var payload = asJson(plain != null ? plain : opened != null ? opened : stored);
    var runs = timer.schedule() == null ? null : timer.schedule().due(entry.key(), wallMicros);
    var message = timer.message(entry.key().space(), payload, runs, cipher);
    return new DueTimer(entry, timer, runs, message, problem, timer.sealed() && opened != null);
  }

  /** Whether the latest of a schedule's runs is still due: the clock may have been set back. */
  boolean isRunDue(long wallMicros) {
    long missedSeconds = runs.plannedSeconds() - timer.schedule().plannedSeconds();
    return timer.deliverAtMicros() + TimeUnit.SECONDS.toMicros(missedSeconds) <= wallMicros;
  }

  /** Why the timer can't fire now; null when it can. */
  String problem(ParticipantContext context) {
    return problem == null ? context.refusal(message.queue()) : problem;
  }

  /** The message to append or to store as a dead letter; encrypted again if its timer was. */
  PushItem toStore(ParticipantContext context) {
    return decrypted ? context.keptEncrypted(message) : message;
  }

  private static byte[] unpacked(byte[] packed) {
    try (var decompressor = new ZstdDecompressCtx()) {
      long size = packed.length == 0 ? 0 : Zstd.getFrameContentSize(packed);
      int max = PendingTimer.PAYLOAD_BYTES_MAX;
      return size > max ? null : decompressor.decompress(packed, size > 0 ? (int) size : max);
    } catch (ZstdException e) {
      return null;
    }
  }

  /** A message holds JSON: other bytes become a string in base64. */
  private static Slice asJson(byte[] payload) {
    try {
      return BodyScan.whole(payload);
    } catch (HttpProblem e) {
      return Slice.utf8('"' + Base64.getEncoder().encodeToString(payload) + '"');
    }
  }
}
