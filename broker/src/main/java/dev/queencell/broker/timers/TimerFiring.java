package dev.queencell.broker.timers;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.entries.DueEntries;
import dev.queencell.broker.http.Meters;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.Rider;
import dev.queencell.broker.writer.RiderContext;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Fires due timers: one commit removes a timer and appends its message, so that a crash neither
 * loses nor doubles it. A timer that was cancelled or replaced since it was read stays as it is.
 *
 * <p>A timer whose payload can't be opened or unpacked is tried again later, and becomes a dead
 * letter in the end.
 */
public final class TimerFiring implements AutoCloseable {
  private static final int ATTEMPTS_MAX = 5;

  /** Doubles with each attempt. */
  private static final long RETRY_MICROS = 500_000;

  /** Unpacked payloads of one tenant in one commit; the other timers stay due. */
  private static final long BATCH_BYTES = 2L * 1024 * 1024;

  private final PayloadCipher cipher;
  private final LongAdder fired = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final DueEntries due;

  /**
   * A due timer with its message.
   *
   * @param problem why it can't fire, and the message holds the payload as it is stored; or null
   */
  private record Shot(
      Entry entry, PendingTimer timer, PushItem message, String problem, boolean decrypted) {
    /** The message to append or to file as a dead letter; encrypted again if its timer was. */
    PushItem toStore(RiderContext context) {
      return decrypted ? context.keptEncrypted(message) : message;
    }
  }

  /** Starts to fire. */
  public TimerFiring(WriterCalls calls, PayloadCipher cipher, Maintenance maintenance) {
    this.cipher = cipher;
    due =
        new DueEntries(
            calls,
            EntryKey.Kind.TIMER,
            () -> !maintenance.known() || maintenance.paused(Switches.Kind.TIMERS_FIRE),
            Firing::new);
  }

  private Shot prepare(Entry entry) {
    var timer = PendingTimer.of(entry);
    var stored = entry.value();
    var opened = timer.sealed() ? cipher.open(stored, 0, stored.length) : stored;
    var plain =
        opened != null && timer.payloadZstd() && !timer.encrypted() ? unpacked(opened) : opened;
    String problem = null;
    if (plain == null) {
      problem =
          opened == null
              ? "no key of this broker opens the payload"
              : "the payload is no zstd frame of at most "
                  + PendingTimer.PAYLOAD_BYTES_MAX
                  + " bytes";
    }
    var payload = asJson(plain != null ? plain : opened != null ? opened : stored);
    var message = timer.message(entry.key().space(), payload, cipher);
    return new Shot(entry, timer, message, problem, timer.sealed() && opened != null);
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

  /** Due timers of one tenant, in the order of their times. */
  private final class Firing implements Rider {
    private final List<Shot> shots = new ArrayList<>();
    private long bytes;

    Firing(List<Entry> entries) {
      for (int i = 0; i < entries.size() && bytes < BATCH_BYTES; i++) {
        shots.add(prepare(entries.get(i)));
        bytes += shots.getLast().message().contentBytes();
      }
    }

    @Override
    public List<EntryKey> keys() {
      return shots.stream().map(shot -> shot.entry().key()).toList();
    }

    @Override
    public long bytes() {
      return bytes;
    }

    @Override
    public boolean isReady(RiderContext context) {
      return context.areKnown(shots.stream().map(Shot::message).toList());
    }

    @Override
    public void apply(RiderContext context) {
      for (var shot : shots) {
        if (!context.isCurrent(shot.entry())) {
          continue;
        }
        var problem =
            shot.problem() == null ? context.refusal(shot.message().queue()) : shot.problem();
        if (problem == null) {
          context.remove(shot.entry().key());
          context.append(shot.toStore(context));
          fired.increment();
        } else {
          fail(context, shot, problem);
        }
      }
    }

    private void fail(RiderContext context, Shot shot, String problem) {
      var timer = shot.timer().failed(problem);
      failed.increment();
      if (timer.attempts() < ATTEMPTS_MAX) {
        long retryAt = context.nowMicros() + (RETRY_MICROS << shot.timer().attempts());
        context.put(shot.entry().key(), retryAt, timer.attributes(), shot.entry().value());
      } else {
        context.remove(shot.entry().key());
        context.deadLetter(shot.toStore(context), problem, timer.attempts());
      }
    }
  }

  public void measure(Meters meters) {
    meters.counter("queencell.timers.fired", "Timers that became messages", fired::sum);
    meters.counter("queencell.timers.failed", "Tries to fire that failed", failed::sum);
    meters.gauge(
        "queencell.timers.lag.seconds",
        "How long the oldest due timer has waited",
        due::lagSeconds);
  }

  @Override
  public void close() {
    due.close();
  }
}
