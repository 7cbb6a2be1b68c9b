package dev.queencell.platform;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Reads a text file in the encodings that editors save: UTF-8, or UTF-16 with a byte order mark.
 */
public final class TextFile {
  private static final Pattern LINE_ENDS_AROUND = Pattern.compile("\\A[\\r\\n]+|[\\r\\n]+\\z");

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
    try (var in = unmarked(new ByteArrayInputStream(bytes))) {
      return withoutMarks(new InputStreamReader(in, charset(in).newDecoder()).readAllAsString());
    } catch (CharacterCodingException e) {
      throw new IOException("it is neither UTF-8 nor UTF-16", e);
    }
  }

  /** A password or token in a file of its own: blanks belong to it, line ends around it do not. */
  public static String secret(Path file) throws IOException {
    return LINE_ENDS_AROUND.matcher(read(file)).replaceAll("");
  }

  /** For formats in which only ASCII has a meaning: a byte of another encoding does no harm. */
  public static BufferedReader openLeniently(Path file) throws IOException {
    var in = unmarked(Files.newInputStream(file));
    return new BufferedReader(new InputStreamReader(in, charset(in)));
  }

  /** The file for a reader that knows only UTF-8: the file itself, or a temporary copy. */
  public static Path inUtf8(Path file) throws IOException {
    try (var in = unmarked(Files.newInputStream(file))) {
      if (!in.hasBOM()) {
        return file;
      }
    }
    var copy = Files.createTempFile("queencell-", ".txt");
    copy.toFile().deleteOnExit();
    return Files.writeString(copy, read(file));
  }

  /** Files that were joined with {@code cat} have marks in the middle. */
  public static String withoutMarks(String text) {
    return text.replace(String.valueOf(ByteOrderMark.UTF_BOM), "");
  }

  private static BOMInputStream unmarked(InputStream in) throws IOException {
    return BOMInputStream.builder()
        .setInputStream(in)
        .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
        .get();
  }

  private static Charset charset(BOMInputStream in) throws IOException {
    return in.hasBOM() ? Charset.forName(in.getBOMCharsetName()) : UTF_8;
  }
}
