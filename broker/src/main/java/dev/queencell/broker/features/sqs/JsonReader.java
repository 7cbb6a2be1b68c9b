package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;

import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.HttpProblem;
import java.util.Objects;

/**
 * Parses a request in SQS's JSON protocol into {@link Parameters}, whose size limits also bound the
 * recursion. A null is an absent parameter; a number or a boolean becomes its text, as in the Query
 * protocol.
 */
final class JsonReader {
  private JsonReader() {}

  /** Reads a request's body; an empty body has no parameters. */
  static Parameters read(byte[] body) {
    if (body.length == 0) {
      return new Parameters(SqsProtocol.JSON);
    }
    try {
      var scan = new BodyScan(body);
      var parameters = object(scan);
      scan.end();
      return parameters;
    } catch (HttpProblem malformed) {
      throw INVALID_PARAMETER_VALUE.because(malformed.getMessage());
    }
  }

  /** Reads a JSON object that the broker has written itself. */
  static Parameters readStored(Slice json) {
    return object(new BodyScan(json));
  }

  private static Parameters object(BodyScan scan) {
    if (scan.kind() != BodyScan.Kind.OBJECT) {
      throw BodyScan.bad("expected a JSON object");
    }
    var root = new Parameters(SqsProtocol.JSON);
    read(scan, root);
    return root;
  }

  private static void read(BodyScan scan, Parameters into) {
    switch (scan.kind()) {
      case OBJECT -> {
        scan.open();
        for (var name = scan.nextName(); name != null; name = scan.nextName()) {
          if (!scan.skipNull()) {
            read(scan, into.member(name));
          }
        }
      }
      case ARRAY -> {
        into.markAsArray();
        scan.open();
        for (int number = 1; scan.nextElement(); number++) {
          if (!scan.skipNull()) {
            read(scan, into.member(Integer.toString(number)));
          }
        }
      }
      case STRING -> into.set(Objects.requireNonNullElse(scan.utf8(), Texts.MALFORMED));
      case NUMBER, BOOLEAN, NULL -> into.set(scan.raw());
    }
  }
}
