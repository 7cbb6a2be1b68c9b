package dev.queencell.api.sqs;

import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Converts between an API key's id and the access key id of its SQS credentials, which is {@code
 * QK} followed by the key's id in 32 upper-case hex digits.
 */
public final class AccessKeyId {
  private static final Pattern FORM = Pattern.compile("QK[0-9A-F]{32}");

  private AccessKeyId() {}

  public static String of(UUID keyId) {
    return "QK" + keyId.toString().replace("-", "").toUpperCase(Locale.ROOT);
  }

  /** The id of the API key; nothing for a text of another form. */
  public static Optional<UUID> keyId(String accessKeyId) {
    if (!FORM.matcher(accessKeyId).matches()) {
      return Optional.empty();
    }
    long high = HexFormat.fromHexDigitsToLong(accessKeyId, 2, 18);
    return Optional.of(new UUID(high, HexFormat.fromHexDigitsToLong(accessKeyId, 18, 34)));
  }
}
