package dev.queencell.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the manual's list of error codes matches the sources of the services. */
class ErrorCodesTest {
  private static final String PAGE = "docs/developers/errors.md";
  private static final Pattern SERVICE_SOURCE =
      Pattern.compile("(lib/\\w+|broker|proxy|state-db)/src/main/.*\\.java");

  /** Texts that the sources call a code, but no client gets as an error. */
  private static final Map<String, String> UNLISTED_WITH_REASON =
      Map.of(
          "free",
          "the code of the default plan",
          "\"sqs_\" + error.name().toLowerCase(Locale.ROOT)",
          "the proxy's own name for an error that it sends in the words of SQS");

  @Test
  void theManualListsEveryCodeOfTheServicesAndNoOther() throws IOException, InterruptedException {
    var files = Repository.read().texts();
    var page = files.stream().filter(file -> file.path().equals(PAGE)).findFirst().orElseThrow();
    var listed = ErrorCodes.listedIn(page);
    listed.addAll(UNLISTED_WITH_REASON.keySet());
    var sent =
        ErrorCodes.sentBy(
            files.stream().filter(file -> SERVICE_SOURCE.matcher(file.path()).matches()).toList());

    assertEquals(List.of(), without(sent, listed), "codes that " + PAGE + " lacks");
    assertEquals(List.of(), without(listed, sent), "codes that no service sends");
  }

  @Test
  void aCodeIsFoundWhereverItIsGiven() throws IOException {
    var source =
        """
        class A {
          static final String NAMED = "constant";
          record Failure(String code, String text) {}
          A(String text, String code) {}
          A of(int code) { return of("text"); }
          A paused(String family) { return new A("text", family + "_disabled"); }
          String code(int n) { return switch (n) { case 0 -> "returned"; default -> null; }; }
          void refuse(boolean late, String kind) {
            new A("text", late ? "late" : NAMED);
            new Failure("component", "text");
            paused("kv");
            var code = "variable";
            code = kind + "_unknown";
            json.put("code", "put").put("reason", "text");
            out.field("code").string("written");
          }
        }
        """;
    assertEquals(
        Set.of(
            "component",
            "constant",
            "kind + _unknown",
            "kv_disabled",
            "late",
            "put",
            "returned",
            "variable",
            "written"),
        ErrorCodes.sentBy(List.of(new Tracked("A.java", false, source))));
  }

  private static List<String> without(Set<String> codes, Set<String> others) {
    return codes.stream().filter(code -> !others.contains(code)).toList();
  }
}
