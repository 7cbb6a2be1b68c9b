package dev.queencell.broker.api.http;

import dev.queencell.broker.api.json.JsonOut;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Serialises a large JSON array or object incrementally, one chunk per call. A {@link Stream} in a
 * {@link Document} becomes an array whose elements are produced lazily. Used by one thread.
 */
final class JsonChunks {
  private static final int FIRST_BYTES = 4_096;

  /** The open arrays and objects, innermost first. */
  private final ArrayDeque<Container> open = new ArrayDeque<>();

  private static final class Container {
    final String brackets;

    /** The members of an object are map entries. */
    final Iterator<?> members;

    boolean isBegun;

    Container(String brackets, Stream<?> members) {
      this.brackets = brackets;
      this.members = members.iterator();
    }
  }

  private JsonChunks(Container root) {
    open.push(root);
  }

  static JsonChunks array(Stream<?> elements) {
    return new JsonChunks(new Container("[]", elements));
  }

  /** One object with the fields of all parts. */
  static JsonChunks object(Stream<Document> parts) {
    return new JsonChunks(new Container("{}", parts.flatMap(Document::entries)));
  }

  boolean hasMore() {
    return !open.isEmpty();
  }

  /** The next chunk, which ends after the value that exceeds {@code bytesMax}. */
  JsonOut next(long bytesMax) {
    var out = new JsonOut(FIRST_BYTES);
    while (hasMore() && (out.size() <= bytesMax || !open.element().members.hasNext())) {
      var container = open.element();
      boolean isFirst = !container.isBegun;
      container.isBegun = true;
      if (isFirst) {
        out.raw(container.brackets.charAt(0));
      }
      if (container.members.hasNext()) {
        write(isFirst ? out : out.raw(','), container.members.next());
      } else {
        out.raw(open.pop().brackets.charAt(1));
      }
    }
    return out;
  }

  private void write(JsonOut out, Object value) {
    switch (value) {
      case Map.Entry<?, ?> field ->
          write(out.raw(Document.bytes(field.getKey())).raw(':'), field.getValue());
      case Stream<?> elements -> open.push(new Container("[]", elements));
      case Document document
          when document.entries().anyMatch(field -> field.getValue() instanceof Stream) ->
          open.push(new Container("{}", document.entries()));
      case null, default -> out.raw(Document.bytes(value));
    }
  }
}
