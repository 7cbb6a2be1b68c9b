package dev.queencell.proxy.directory;

import dev.queencell.platform.token.Sha256;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.function.Consumer;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * An append-only file of records that are encrypted and authenticated (AES-GCM) with a key derived
 * from the proxy's token for the tenant-state service. The file begins with a format marker. A
 * record is four bytes of length, a nonce and the ciphertext; its tag also covers the nonce of the
 * previous record, so that records can't be moved, or removed except from the end.
 *
 * <p>Not thread-safe.
 */
final class SealedLog implements AutoCloseable {
  private static final byte[] MARK = "queencell log 2\n".getBytes(StandardCharsets.US_ASCII);
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;
  private static final int RECORD_BYTES_MAX = 16 * 1024 * 1024;

  private final Path file;
  private final Path next;
  private final SecretKeySpec seal;
  private final SecureRandom random = new SecureRandom();
  private FileChannel channel;
  private boolean replaces;
  private byte[] lastNonce;

  /** Where the last whole record that was read ends. */
  private long readBytes;

  SealedLog(Path file, String edgeToken) {
    this.file = file;
    this.next = Path.of(file + ".next");
    this.seal = new SecretKeySpec(Sha256.of("queencell directory snapshot\n" + edgeToken), "AES");
  }

  /**
   * Hands over the records in order. A last record that a crash has cut off is left out.
   *
   * @param lastOnly opens only the last record, which costs next to nothing
   */
  void read(boolean lastOnly, Consumer<byte[]> records)
      throws IOException, GeneralSecurityException {
    try (var in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
      if (!Arrays.equals(MARK, in.readNBytes(MARK.length))) {
        throw new IOException("it has an unknown format");
      }
      lastNonce = MARK;
      readBytes = MARK.length;
      for (byte[] record = next(in), following; record != null; record = following) {
        following = next(in);
        if (!lastOnly || following == null) {
          records.accept(opened(record, lastNonce));
        }
        lastNonce = Arrays.copyOf(record, NONCE_BYTES);
        readBytes += Integer.BYTES + record.length;
      }
    }
  }

  /** Goes on with the file that was read, after its last whole record, unless a file is open. */
  void resume() throws IOException {
    if (channel == null) {
      channel = FileChannel.open(file, StandardOpenOption.APPEND);
      channel.truncate(readBytes);
    }
  }

  /** Begins a new file, which takes the place of the old one at the next {@link #force}. */
  void begin() throws IOException {
    close();
    Files.write(next, MARK);
    channel = FileChannel.open(next, StandardOpenOption.APPEND);
    replaces = true;
    lastNonce = MARK;
  }

  void append(byte[] text) throws IOException, GeneralSecurityException {
    var nonce = new byte[NONCE_BYTES];
    random.nextBytes(nonce);
    var sealed = cipher(Cipher.ENCRYPT_MODE, nonce, lastNonce).doFinal(text);
    var record = ByteBuffer.allocate(Integer.BYTES + NONCE_BYTES + sealed.length);
    record.putInt(NONCE_BYTES + sealed.length).put(nonce).put(sealed).flip();
    while (record.hasRemaining()) {
      channel.write(record);
    }
    lastNonce = nonce;
  }

  /** Makes what was appended durable. */
  void force() throws IOException {
    channel.force(true);
    if (replaces) {
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      replaces = false;
    }
  }

  long sizeBytes() throws IOException {
    return channel.size();
  }

  @Override
  public void close() throws IOException {
    if (channel != null) {
      channel.close();
    }
  }

  private static byte[] next(DataInputStream in) throws IOException {
    try {
      int length = in.readInt();
      if (length < NONCE_BYTES || length > RECORD_BYTES_MAX) {
        throw new IOException("a record has no usable length");
      }
      var record = new byte[length];
      in.readFully(record);
      return record;
    } catch (EOFException e) {
      return null;
    }
  }

  private byte[] opened(byte[] record, byte[] before) throws GeneralSecurityException {
    return cipher(Cipher.DECRYPT_MODE, record, before)
        .doFinal(record, NONCE_BYTES, record.length - NONCE_BYTES);
  }

  private Cipher cipher(int mode, byte[] nonce, byte[] before) throws GeneralSecurityException {
    var cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, seal, new GCMParameterSpec(TAG_BITS, nonce, 0, NONCE_BYTES));
    cipher.updateAAD(before);
    return cipher;
  }
}
