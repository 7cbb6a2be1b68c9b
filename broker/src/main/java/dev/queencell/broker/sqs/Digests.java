package dev.queencell.broker.sqs;

import dev.queencell.broker.store.Slice;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** The digests of the wire, in lower-case hex. MD5 is a checksum here, and protects nothing. */
final class Digests {
  private Digests() {}

  static MessageDigest md5() {
    return named("MD5");
  }

  static String md5(Slice bytes) {
    return hex(md5(), bytes);
  }

  static String sha256(Slice bytes) {
    return hex(named("SHA-256"), bytes);
  }

  static String hex(MessageDigest digest) {
    return HexFormat.of().formatHex(digest.digest());
  }

  private static String hex(MessageDigest digest, Slice bytes) {
    digest.update(bytes.array(), bytes.offset(), bytes.length());
    return hex(digest);
  }

  private static MessageDigest named(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JDK lacks " + algorithm, e);
    }
  }
}
