package dev.queencell.http;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;

/**
 * A read-only view of the headers of a request or a response, so that code outside this module
 * needs no type of Jetty. Nothing is copied. Names are case-insensitive.
 */
public final class Headers {
  private final HttpFields fields;

  public Headers(HttpFields fields) {
    this.fields = fields;
  }

  /** The value of the first field with this name; null when there is none. */
  public String get(String name) {
    var field = fields.getField(name);
    return field == null ? null : field.getValue();
  }

  /** The values of all fields with this name, in their order. */
  public List<String> all(String name) {
    List<String> found = List.of();
    for (int i = 0; i < fields.size(); i++) {
      if (fields.getField(i).is(name)) {
        if (!found.isEmpty()) {
          return fields.getValuesList(name);
        }
        found = List.of(fields.getField(i).getValue());
      }
    }
    return found;
  }

  public boolean contains(String name) {
    return fields.getField(name) != null;
  }

  /**
   * Visits the fields that a proxy forwards: those that {@code Connection} does not name as
   * hop-by-hop, and whose lower-case name {@code isForwarded} accepts.
   */
  public void forward(Predicate<String> isForwarded, BiConsumer<String, String> to) {
    var connection = fields.getField(HttpHeader.CONNECTION);
    for (int i = 0; i < fields.size(); i++) {
      var field = fields.getField(i);
      if (crosses(field, connection, isForwarded)) {
        to.accept(field.getName(), field.getValue());
      }
    }
  }

  /** Adds the same fields to a response; a pre-encoded field is not encoded again. */
  public void forward(Predicate<String> isForwarded, HttpFields.Mutable to) {
    var connection = fields.getField(HttpHeader.CONNECTION);
    for (int i = 0; i < fields.size(); i++) {
      var field = fields.getField(i);
      if (crosses(field, connection, isForwarded)) {
        to.add(field);
      }
    }
  }

  private static boolean crosses(
      HttpField field, HttpField connection, Predicate<String> isForwarded) {
    var name = field.getLowerCaseName();
    return isForwarded.test(name) && (connection == null || !connection.contains(name));
  }
}
