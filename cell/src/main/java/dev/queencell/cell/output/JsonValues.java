package dev.queencell.cell.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Reads JSON for the scripts: prints the values at or below some pointers (RFC 6901), one a line.
 * It runs during a cell's start, so it is no subcommand, and builds no tree: both would load many
 * more classes.
 */
public final class JsonValues {
  private JsonValues() {}

  /** Takes the pointers; the documents are on standard input. */
  public static void main(String[] pointers) throws IOException {
    var json = System.in.readAllBytes();
    try (var out = new PrintStream(new FileOutputStream(FileDescriptor.out), false, UTF_8)) {
      for (var pointer : pointers) {
        at(json, pointer).forEach(out::println);
      }
    }
  }

  /** Null counts as no value, and so does whatever is not JSON. */
  static List<String> at(byte[] json, String pointer) {
    var values = new ArrayList<String>();
    try (var parser = new JsonFactory().createParser(ObjectReadContext.empty(), json)) {
      for (var token = parser.nextToken(); token != null; token = parser.nextToken()) {
        var place = parser.streamReadContext().pathAsPointer() + "/";
        if (place.startsWith(pointer + "/")
            && token.isScalarValue()
            && parser.getValueAsString() != null) {
          values.add(parser.getValueAsString());
        }
      }
      return List.copyOf(values);
    } catch (JacksonException e) {
      return List.of();
    }
  }
}
