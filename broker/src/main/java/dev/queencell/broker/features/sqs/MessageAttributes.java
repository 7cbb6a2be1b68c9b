package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;

import dev.queencell.api.sqs.SqsException;
import dev.queencell.broker.storage.Slice;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The validated user attributes of an SQS message, sorted by name as their MD5 digest requires.
 * Immutable.
 */
record MessageAttributes(SortedMap<String, Value> byName) {
  static final Plural NAME = new Plural("MessageAttributes", "MessageAttribute", "Name");
  static final MessageAttributes NONE = new MessageAttributes(Collections.emptySortedMap());

  private static final int ATTRIBUTES_MAX = 10;
  private static final int NAME_CHARS_MAX = 256;
  private static final int NUMBER_DIGITS_MAX = 38;
  private static final int NUMBER_CHARS_MAX = 256;
  private static final BigDecimal NUMBER_MIN = new BigDecimal("1e-128");
  private static final BigDecimal NUMBER_MAX = new BigDecimal("1e126");
  private static final Pattern NAME_CHARACTERS = Pattern.compile("[\\p{L}\\p{M}\\p{Nd}_.-]+");
  private static final Pattern TYPE = Pattern.compile("(String|Number|Binary)(\\..+)?");
  private static final String BINARY = "Binary";

  /**
   * The typed value of an SQS message attribute.
   *
   * @param type {@code String}, {@code Number} or {@code Binary}, with an optional label
   * @param bytes UTF-8, or the decoded bytes of a binary value
   */
  record Value(String type, Slice bytes) {
    boolean isBinary() {
      return type.startsWith(BINARY);
    }
  }

  /** Reads and validates the attributes in the map parameter with the given name. */
  static MessageAttributes read(Parameters parameters, Plural name) {
    var sent = parameters.structureMap(name);
    if (sent.isEmpty()) {
      return NONE;
    }
    if (sent.size() > ATTRIBUTES_MAX) {
      throw INVALID_PARAMETER_VALUE.because(
          "A message has at most %d attributes, not %d.".formatted(ATTRIBUTES_MAX, sent.size()));
    }
    var byName = new TreeMap<String, Value>();
    sent.forEach((key, value) -> byName.put(checkedName(key), value(key, value)));
    return new MessageAttributes(byName);
  }

  private static String checkedName(String name) {
    if (Texts.length(name) > NAME_CHARS_MAX || !NAME_CHARACTERS.matcher(name).matches()) {
      throw bad(name, "needs a name of 1 to 256 letters, digits, '_', '-' and '.'");
    }
    if (name.startsWith(".") || name.endsWith(".") || name.contains("..")) {
      throw bad(name, "has a leading, trailing or repeated dot in its name");
    }
    var lower = name.toLowerCase(Locale.ROOT);
    if (lower.startsWith("aws.") || lower.startsWith("amazon.")) {
      throw bad(name, "begins with a reserved prefix, 'AWS.' or 'Amazon.'");
    }
    return name;
  }

  private static Value value(String name, Parameters sent) {
    var type = sent.text("DataType");
    if (type == null
        || Texts.length(type) > NAME_CHARS_MAX
        || !TYPE.matcher(type).matches()
        || !Texts.isAllowed(type)) {
      throw bad(
          name,
          "needs a DataType of String, Number or Binary, with an optional '.label', in at most"
              + " 256 characters");
    }
    var member = type.startsWith(BINARY) ? "BinaryValue" : "StringValue";
    var bytes = sent.bytes(member);
    if (bytes == null || bytes.length() == 0) {
      throw bad(name, "needs a " + member + " that is not empty");
    }
    if (type.startsWith(BINARY)) {
      return new Value(type, decoded(name, bytes));
    }
    if (!Texts.isAllowed(bytes)) {
      throw bad(name, "holds a character that XML does not allow");
    }
    if (type.startsWith("Number") && !isNumber(bytes)) {
      throw bad(name, "must be a number of up to 38 digits, between 1e-128 and 1e126 in size");
    }
    return new Value(type, bytes);
  }

  private static Slice decoded(String name, Slice base64) {
    try {
      return Slice.of(Base64.getDecoder().decode(base64.toBytes()));
    } catch (IllegalArgumentException e) {
      throw bad(name, "has a BinaryValue that is not base64");
    }
  }

  private static boolean isNumber(Slice text) {
    // BigDecimal would take the digits of any script.
    if (text.length() > NUMBER_CHARS_MAX || text.text().chars().anyMatch(c -> c > '~')) {
      return false;
    }
    try {
      var size = new BigDecimal(text.text()).abs().stripTrailingZeros();
      return size.signum() == 0
          || (size.precision() <= NUMBER_DIGITS_MAX
              && size.compareTo(NUMBER_MIN) >= 0
              && size.compareTo(NUMBER_MAX) <= 0);
    } catch (NumberFormatException | ArithmeticException e) {
      return false;
    }
  }

  private static SqsException bad(String name, String problem) {
    return INVALID_PARAMETER_VALUE.because(
        "The message attribute %s %s.".formatted(Texts.quoted(name), problem));
  }

  /** The bytes of names, types and values, which count in the size of a message. */
  int sizeBytes() {
    int bytes = 0;
    for (var attribute : byName.entrySet()) {
      var value = attribute.getValue();
      bytes += Slice.utf8(attribute.getKey() + value.type).length() + value.bytes.length();
    }
    return bytes;
  }

  /** The size of the attributes of a batch's entry; 0 when they are invalid. */
  static long sizeBytes(Parameters entry) {
    try {
      return read(entry, NAME).sizeBytes();
    } catch (SqsException failsAlone) {
      return 0;
    }
  }

  /** The attributes that a receive requests: by name, by {@code prefix.*}, or all of them. */
  MessageAttributes only(List<String> requested) {
    if (byName.isEmpty() || requested.contains("All") || requested.contains("*")) {
      return this;
    }
    var some = new TreeMap<>(byName);
    some.keySet().removeIf(name -> requested.stream().noneMatch(pattern -> matches(pattern, name)));
    return new MessageAttributes(some);
  }

  private static boolean matches(String pattern, String name) {
    return pattern.endsWith(".*")
        ? name.regionMatches(0, pattern, 0, pattern.length() - 2)
        : pattern.equals(name);
  }

  /** The digest that SDKs check; null without attributes. */
  String md5() {
    if (byName.isEmpty()) {
      return null;
    }
    var digest = Digests.md5();
    byName.forEach((name, value) -> {
      updateWithLength(digest, Slice.utf8(name));
      updateWithLength(digest, Slice.utf8(value.type));
      digest.update((byte) (value.isBinary() ? 2 : 1));
      updateWithLength(digest, value.bytes);
    });
    return Digests.hex(digest);
  }

  private static void updateWithLength(MessageDigest digest, Slice bytes) {
    digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, bytes.length()));
    digest.update(bytes.array(), bytes.offset(), bytes.length());
  }

  /** Writes the attributes under a name; nothing when there is none. */
  void write(Result result, Plural name) {
    result.structureMap(
        name,
        byName,
        value -> {
          if (value.isBinary()) {
            result.text("BinaryValue", Slice.of(Base64.getEncoder().encode(value.bytes.toBytes())));
          } else {
            result.text("StringValue", value.bytes);
          }
          result.text("DataType", value.type);
        });
  }
}
