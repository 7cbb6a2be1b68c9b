package dev.queencell.state.control;

import dev.queencell.platform.token.Sha256;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.zip.CRC32;

/**
 * A newly generated API key: {@code qk_<env>_<43 base64url characters>}, which encode 28 random
 * bytes and a CRC-32 of all before it. The checksum distinguishes a mistyped key from an unknown
 * one, and a leaked key from text that only looks like one. The key leaves the process once, in the
 * response to the call that created it; only its hash is stored.
 *
 * @param text the key itself
 * @param hash lower-case hex SHA-256 of the text
 */
record KeyText(String text, String hash) {
  private static final int RANDOM_BYTES = 28;
  private static final int CHECKSUM_BYTES = 4;
  private static final SecureRandom RANDOM = new SecureRandom();

  /**
   * @param env a label for human readers; only its letters and digits are used
   */
  static KeyText mint(String env) {
    var random = new byte[RANDOM_BYTES];
    RANDOM.nextBytes(random);
    var word = env.replaceAll("[^a-zA-Z0-9]", "");
    var prefix = "qk_%s_".formatted(word.isEmpty() ? "live" : word);
    var bytes =
        ByteBuffer.allocate(RANDOM_BYTES + CHECKSUM_BYTES)
            .put(random)
            .putInt(checksum(prefix, random))
            .array();
    var text = prefix + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    return new KeyText(text, Sha256.hex(text));
  }

  static int checksum(String prefix, byte[] random) {
    var crc = new CRC32();
    crc.update(prefix.getBytes(StandardCharsets.US_ASCII));
    crc.update(random);
    return (int) crc.getValue();
  }

  @Override
  public String toString() {
    return "KeyText[hidden]";
  }
}
