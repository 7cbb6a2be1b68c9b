package dev.queencell.http.token;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** SHA-256 of a key's or a token's UTF-8 bytes. Thread-safe. */
public final class Sha256 {
  /** Never fed: a copy costs less than asking the providers, and every request needs one. */
  private static final MessageDigest EMPTY = empty();

  private Sha256() {}

  public static byte[] of(String text) {
    try {
      return ((MessageDigest) EMPTY.clone()).digest(text.getBytes(StandardCharsets.UTF_8));
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException("the runtime's own SHA-256 can be copied", e);
    }
  }

  /** The hash in lower-case hex digits. */
  public static String hex(String text) {
    return HexFormat.of().formatHex(of(text));
  }

  /** A digest for bytes that come in pieces. */
  public static MessageDigest empty() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime has SHA-256", e);
    }
  }
}
