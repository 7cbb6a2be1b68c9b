package dev.queencell.broker.features.sqs;

import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.token.Sha256;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Computes the MD5 and SHA-256 digests that the SQS protocol uses, in lower-case hex. MD5 serves
 * only as a checksum, not for security.
 */
final class Digests {
  private Digests() {}

  static MessageDigest md5() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime has MD5", e);
    }
  }

  static String md5(Slice bytes) {
    return hex(md5(), bytes);
  }

  static String sha256(Slice bytes) {
    return hex(Sha256.empty(), bytes);
  }

  static String hex(MessageDigest digest) {
    return HexFormat.of().formatHex(digest.digest());
  }

  private static String hex(MessageDigest digest, Slice bytes) {
    digest.update(bytes.array(), bytes.offset(), bytes.length());
    return hex(digest);
  }
}
