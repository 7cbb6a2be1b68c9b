package dev.queencell.broker.features.sqs;

import dev.queencell.broker.storage.Slice;
import java.util.Collection;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Streaming writer for the response to an SQS action. It serialises each member directly in the
 * request's protocol, JSON or XML. Null strings and empty maps are omitted. Not thread-safe.
 */
sealed interface Result permits JsonResult, XmlResult {
  Result text(String name, Slice utf8);

  default Result text(String name, String text) {
    return text == null ? this : text(name, Slice.utf8(text));
  }

  Result number(String name, long number);

  Result flag(String name, boolean flag);

  Result texts(Plural name, Collection<String> texts);

  /** A list of structures; {@code members} writes those of one element into this result. */
  <T> Result structures(Plural name, Collection<T> elements, Consumer<T> members);

  Result textMap(Plural name, Map<String, String> map);

  /** A map of structures; {@code members} writes those of one value into this result. */
  <T> Result structureMap(Plural name, Map<String, T> map, Consumer<T> members);

  /** Ends the document. The slice begins at the start of its array. */
  Slice end();
}
