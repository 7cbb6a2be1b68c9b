package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;

import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.storage.Slice;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Parses a request in SQS's Query protocol into {@link Parameters}. The request consists of
 * percent-encoded {@code name=value} pairs, whose names are dotted paths. The parser works on
 * bytes, because {@code URLDecoder} would silently replace malformed UTF-8, and so alter a message.
 */
final class FormReader {
  /** The longest name of SQS has 90 characters. */
  private static final int NAME_BYTES_MAX = 256;

  private FormReader() {}

  /**
   * Reads the query of a URL and a body; of two values of one name, the later one counts.
   *
   * @param query null for none
   */
  static Parameters read(String query, byte[] body) {
    var root = new Parameters(SqsProtocol.QUERY);
    int pairs = query == null ? 0 : read(query.getBytes(StandardCharsets.UTF_8), root, 0);
    read(body, root, pairs);
    return root;
  }

  /** Adds the pairs of a form, and returns how many have been read in all. */
  private static int read(byte[] form, Parameters root, int pairsBefore) {
    int pairs = pairsBefore;
    int from = 0;
    while (from < form.length) {
      int end = indexOf(form, '&', from, form.length);
      int equals = indexOf(form, '=', from, end);
      if (equals - from > NAME_BYTES_MAX || ++pairs > Parameters.NODES_MAX) {
        throw INVALID_PARAMETER_VALUE.because(
            "The request has more than %d parameters, or a name of more than %d bytes."
                .formatted(Parameters.NODES_MAX, NAME_BYTES_MAX));
      }
      var node = root;
      for (var part : decode(form, from, equals).text().split("\\.", -1)) {
        node = node.member(part);
      }
      node.set(decode(form, Math.min(equals + 1, end), end));
      from = end + 1;
    }
    return pairs;
  }

  private static int indexOf(byte[] form, char wanted, int from, int end) {
    int at = from;
    while (at < end && form[at] != wanted) {
      at++;
    }
    return at;
  }

  private static Slice decode(byte[] form, int from, int end) {
    var bytes = new byte[end - from];
    int length = 0;
    int at = from;
    while (at < end) {
      byte b = form[at++];
      if (b == '%') {
        int high = at + 1 < end ? Character.digit(form[at], 16) : -1;
        int low = at + 1 < end ? Character.digit(form[at + 1], 16) : -1;
        if (high < 0 || low < 0) {
          throw INVALID_PARAMETER_VALUE.because(
              "The form has a percent sign without two hexadecimal digits at byte %d."
                  .formatted(at - 1));
        }
        bytes[length++] = (byte) (high << 4 | low);
        at += 2;
      } else {
        bytes[length++] = b == '+' ? (byte) ' ' : b;
      }
    }
    var decoded = length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    return Utf8.firstInvalid(decoded) < 0 ? Slice.of(decoded) : Texts.MALFORMED;
  }
}
