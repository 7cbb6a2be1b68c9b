package dev.queencell.broker.storage;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import java.util.Arrays;

/**
 * Compresses a segment (a batch of encoded messages) for storage with zstd level 1, or leaves it
 * raw if the gain is small. Compression costs the broker about a microsecond per message and saves
 * PostgreSQL five.
 *
 * <p>Holds a native context and a buffer, so each thread needs its own instance.
 */
public final class SegmentCodec implements AutoCloseable {
  public static final short RAW = 0;
  public static final short ZSTD = 1;

  private static final int LEVEL = 1;

  /** A smaller gain is not worth decompressing. Base64 of random bytes still reaches this. */
  private static final double RATIO_MIN = 1.25;

  /** Below this, little text repeats, and the setup alone costs more than PostgreSQL saves. */
  private static final int COMPRESS_BYTES_MIN = 1024;

  /** No segment decompresses to more: the largest request body, plus the frames' headers. */
  private static final int UNPACKED_BYTES_MAX = 512 * 1024 * 1024;

  private static final int KEPT_BYTES_MAX = 1024 * 1024;

  /**
   * A segment above {@link #KEPT_BYTES_MAX} is compressed only if a sample of this size shrinks.
   */
  private static final int SAMPLE_BYTES = 128 * 1024;

  private final ZstdCompressCtx compressor = new ZstdCompressCtx().setLevel(LEVEL);
  private byte[] kept = new byte[64 * 1024];

  /**
   * A segment's bytes as they are stored, with their compression codec.
   *
   * @param codec {@link #RAW} or {@link #ZSTD}
   */
  public record Packed(short codec, byte[] bytes) {}

  public Packed pack(byte[] frames) {
    boolean isWorthTrying =
        frames.length > KEPT_BYTES_MAX
            ? compressed(frames, (frames.length - SAMPLE_BYTES) / 2, SAMPLE_BYTES) != null
            : frames.length >= COMPRESS_BYTES_MIN;
    var packed = isWorthTrying ? compressed(frames, 0, frames.length) : null;
    return packed == null ? new Packed(RAW, frames) : new Packed(ZSTD, packed);
  }

  /** Null when the gain is too small. */
  private byte[] compressed(byte[] bytes, int offset, int length) {
    int bound = (int) Zstd.compressBound(length);
    var buffer = kept.length < bound ? new byte[bound] : kept;
    if (buffer.length <= KEPT_BYTES_MAX) {
      kept = buffer;
    }
    int size = compressor.compressByteArray(buffer, 0, buffer.length, bytes, offset, length);
    return size * RATIO_MIN > length ? null : Arrays.copyOf(buffer, size);
  }

  /** Decompresses a stored segment. Thread-safe. */
  public static byte[] unpack(short codec, byte[] bytes) {
    if (codec == RAW) {
      return bytes;
    }
    if (codec != ZSTD) {
      throw new IllegalStateException("segment with unknown codec " + codec);
    }
    long size = Zstd.getFrameContentSize(bytes);
    if (size < 0 || size > UNPACKED_BYTES_MAX) {
      throw new IllegalStateException("segment claims to unpack to " + size + " bytes");
    }
    try (var decompressor = new ZstdDecompressCtx()) {
      return decompressor.decompress(bytes, (int) size);
    }
  }

  @Override
  public void close() {
    compressor.close();
  }
}
