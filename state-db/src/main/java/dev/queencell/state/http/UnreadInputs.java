package dev.queencell.state.http;

import io.javalin.http.Context;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Reports the query parameters and top-level body fields that a route has ignored, in the response
 * header {@code x-queen-ignored}, as the broker does. One instance per request.
 */
final class UnreadInputs {
  private static final String HEADER = "x-queen-ignored";
  private static final int NAMES_MAX = 20;
  private static final Pattern NOT_FOR_HEADER = Pattern.compile("[^!-~]|,");

  /** A parameter is named {@code ?name}. */
  private final Set<String> read = new HashSet<>();

  private JsonNode body = MissingNode.getInstance();

  static UnreadInputs of(Context ctx) {
    return ctx.attributeOrCompute(HEADER, _ -> new UnreadInputs());
  }

  /** The request's body, as a field that reports which of its members are read. */
  Field track(JsonNode parsed) {
    body = parsed;
    return new Field("", parsed, true, read::add);
  }

  void noteParameter(String name) {
    read.add("?" + name);
  }

  /** Not decoded: a bad encoding must not fail a call that has been carried out. */
  private static Stream<String> parameterNames(Context ctx) {
    return Stream.ofNullable(ctx.req().getQueryString())
        .flatMap(query -> Stream.of(query.split("&")))
        .map(pair -> pair.split("=", 2)[0]);
  }

  void report(Context ctx) {
    var names =
        Stream.concat(
                body.propertyNames().stream().filter(body::hasNonNull),
                parameterNames(ctx).filter(name -> !name.isEmpty()).map(name -> "?" + name))
            .filter(name -> !read.contains(name))
            .limit(NAMES_MAX)
            .map(name -> NOT_FOR_HEADER.matcher(Field.cut(name)).replaceAll("_"))
            .collect(Collectors.joining(", "));
    if (!names.isEmpty()) {
      ctx.header(HEADER, names);
    }
  }
}
