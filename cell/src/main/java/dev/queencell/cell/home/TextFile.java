package dev.queencell.cell.home;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads a text file in the encodings that editors save: UTF-8, or UTF-16 with a byte order mark.
 */
public final class TextFile {
  private TextFile() {}

  /**
   * The text without byte order marks; line ends stay as they are.
   *
   * @throws IOException also when the bytes are in neither encoding
   */
  public static String read(Path file) throws IOException {
    return decode(Files.readAllBytes(file));
  }

  /** The same of a file's bytes. */
  public static String decode(byte[] bytes) throws IOException {
    boolean isUtf16 = bytes.length >= 2 && (bytes[0] & 0xfe) == 0xfe && (bytes[0] ^ bytes[1]) == 1;
    var charset = isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
    return charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString().replace("\uFEFF", "");
  }

  /**
   * The file for a reader that fails at a byte order mark, as the JDK's reader of certificates
   * does: the file itself, or a temporary copy without the mark.
   */
  public static Path withoutMark(Path file) throws IOException {
    try (var in = Files.newInputStream(file)) {
      int first = in.read();
      if (first != 0xef && first != 0xfe && first != 0xff) {
        return file;
      }
    }
    var copy = Files.createTempFile("queencell-", ".pem");
    copy.toFile().deleteOnExit();
    return Files.writeString(copy, read(file));
  }
}
