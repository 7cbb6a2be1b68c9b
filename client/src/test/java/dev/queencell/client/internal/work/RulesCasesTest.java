package dev.queencell.client.internal.work;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.queencell.client.internal.json.Json;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import tools.jackson.databind.JsonNode;

/** Runs the cases that all three libraries share; docs/contributors/worker.md has their format. */
class RulesCasesTest {
  private Rules rules;
  private int handlers;
  private Rules.Pop pop;

  @TestFactory
  Stream<DynamicTest> theRulesDecideAsTheCasesSay() throws IOException {
    try (var cases = getClass().getResourceAsStream("/worker-cases.json")) {
      return Json.MAPPER
          .readTree(cases)
          .valueStream()
          .filter(each -> !each.has("notInJava"))
          .map(each -> dynamicTest(each.path("name").asString(), () -> run(each)));
    }
  }

  private void run(JsonNode given) throws ReflectiveOperationException {
    handlers = given.path("handlers").asInt(1);
    rules = new Rules(handlers, given.path("batch").asInt(0), given.path("leaseMs").asInt(60_000));
    for (var step : given.path("steps")) {
      for (int i = step.path("times").asInt(step.path("ended").asInt(1)); i > 0; i--) {
        if (step.has("ended")) {
          rules.jobEnded(step.path("ms").asDouble());
        } else if (step.has("load")) {
          pop(step);
        } else {
          call(step);
        }
      }
    }
  }

  private void pop(JsonNode step) {
    var load = step.path("load");
    int buffered = load.path("buffered").asInt(0);
    int active = load.path("active").asInt(handlers);
    int held = load.path("held").asInt(buffered);
    pop = rules.nextPop(new Rules.Load(load.path("idle").asInt(), active, buffered, held));
    expect(step, "asks", pop == null ? null : List.of(pop.jobs(), pop.partitions()));
    expect(step, "carriesOpenRuns", pop != null && pop.carriesOpenRuns());
    var brings = step.get("brings");
    if (brings != null) {
      int jobs = brings.path("jobs").asInt(pop.jobs());
      boolean isOrdered = brings.has("ordered");
      rules.popped(
          pop,
          new Rules.Popped(
              jobs,
              brings.path("lanes").asInt(isOrdered ? 1 : jobs),
              jobs * brings.path("jobBytes").asInt(100),
              brings.path("ms").asDouble(0),
              brings.path("prefetch").asBoolean(true),
              !isOrdered,
              brings.has("suspect")));
    }
  }

  private void call(JsonNode step) throws ReflectiveOperationException {
    var method =
        Arrays.stream(Rules.class.getDeclaredMethods())
            .filter(each -> each.getName().equals(step.path("call").asString()))
            .findFirst()
            .orElseThrow();
    var arguments = Json.MAPPER.convertValue(step.path("with").values(), Object[].class);
    Arrays.setAll(arguments, i -> "pop".equals(arguments[i]) ? pop : arguments[i]);
    var result = method.invoke(rules, arguments);
    expect(step, "is", result instanceof Double ms ? (Object) ms.intValue() : result);
  }

  private static void expect(JsonNode step, String field, Object actual) {
    if (step.has(field)) {
      assertEquals(Json.MAPPER.treeToValue(step.get(field), Object.class), actual, step::toString);
    }
  }
}
