package dev.queencell.api.grant;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** JSON is written with single quotes. */
class GrantsTest {
  private static Grants read(String list) {
    return Grants.read(Json.mapper().readTree(list.replace('\'', '"')));
  }

  private static String refusal(String list) {
    return assertThrows(IllegalArgumentException.class, () -> read(list)).getMessage();
  }

  private static void assertDenied(String lacking, Executable call) {
    var problem = assertThrows(HttpProblem.class, call);
    assertEquals("scope_denied", problem.code());
    assertEquals("this API key has no grant to " + lacking, problem.getMessage());
  }

  private static void push(Grants grants, String queue, String... partitions) {
    grants.requireProduce(List.of(partitions), _ -> queue, partition -> partition);
  }

  @ParameterizedTest
  @CsvSource({
    "orders, orders, true",
    "orders, orders.eu, false",
    "orders, Orders, false",
    "orders.*, orders.eu, true",
    "orders.*, orders., true",
    "orders.*, orders, false",
    "orders.*, ordersXeu, false",
    "orders.*, *, false",
    "*, anything, true"
  })
  void aPatternIsANameOrAPrefix(String pattern, String queue, boolean fits) {
    assertEquals(
        fits, read("[{'queue':'%s','ops':['consume']}]".formatted(pattern)).hasQueue(queue));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'orders'                                       | grants[0] takes an object
          {'ops':['read']}                               | grants[0] takes an object
          {'queue':'q','kv':'n','ops':['read']}          | grants[0] takes an object
          {'queue':'q'}                                  | grants[0].ops takes
          {'queue':'q','ops':[]}                         | grants[0].ops takes
          {'queue':'q','ops':['produce','read']}         | grants[0].ops takes
          {'queue':'q','ops':{'a':'produce'}}            | grants[0].ops takes
          {'queue':'q','ops':['produce'],'limits':{}}    | grants[0] has an unknown field
          {'queue':'q','ops':['produce'],'key':'k'}      | grants[0] has an unknown field
          {'kv':'n','ops':['read'],'group':'g'}          | grants[0] has an unknown field
          {'queue':'','ops':['produce']}                 | grants[0].queue takes
          {'queue':'a*b','ops':['produce']}              | grants[0].queue takes
          {'queue':'*ab','ops':['produce']}              | grants[0].queue takes
          {'queue':'q','group':null,'ops':['consume']}   | grants[0].group takes
          {'kv':'n','key':'{sub}/*','ops':['read']}      | grants[0].key has {sub}
          {'queue':'a\\tb','ops':['produce']}            | grants[0].queue contains
          {'queue':'a\\ud800','ops':['produce']}         | grants[0].queue contains
          """)
  void aGrantThatIsNotUnderstoodIsRefused(String grant, String start) {
    var text = refusal("[" + grant + "]");
    assertTrue(text.startsWith(start), text);
  }

  @Test
  void aListIsBoundedInLengthAndInBytes() {
    var grant = "{'queue':'q','ops':['produce']}";
    assertEquals(64, read(Collections.nCopies(64, grant).toString()).json().size());
    assertEquals(
        "grants takes a list of 1 to 64 objects",
        refusal(Collections.nCopies(65, grant).toString()));
    var large = "[{'queue':'%s','ops':['produce']}]".formatted("é".repeat(2033));
    assertEquals("grants is 4098 bytes of JSON; the limit is 4096 bytes", refusal(large));
    assertEquals(4096, Json.bytes(read(large.replaceFirst("é", "")).json()).length);
  }

  @Test
  void theEncodingIsPlainTextAndKeepsEveryGrant() {
    var grants =
        read(
            """
            [{'queue':'zäh; 😀*','partition':'a b','group':'g*','ops':['consume']},
             {'timers':'t','ops':['read','write']},{'kv':'*','key':'k/*','ops':['write']}]\
            """);

    assertTrue(grants.encode().matches("[\\w-]+"));
    assertEquals(grants.json(), Grants.decode(grants.encode()).json());
  }

  @Test
  void eachMessageOfAPushNeedsAGrantForItsPartition() {
    var grants =
        read(
            """
            [{'queue':'q','partition':'a','ops':['produce']},
             {'queue':'q','partition':'b','ops':['produce']},{'queue':'q','ops':['consume']}]\
            """);

    push(grants, "q", "a", "a", "b", "a");
    assertDenied("produce on queue 'q', partition 'c'", () -> push(grants, "q", "a", "c"));
    assertDenied("produce on queue 'r', partition 'a'", () -> push(grants, "r", "a"));
  }

  @Test
  void aConsumerNeedsOneGrantThatFitsBothPartitionAndGroup() {
    var grants =
        read(
            """
            [{'queue':'q','partition':'a*','group':'g','ops':['consume']},
             {'queue':'q','group':'h','ops':['consume']}]\
            """);

    grants.requireConsumer();
    grants.requireConsume("q", "a", "g");
    grants.requireConsume("q", null, "h");
    assertFalse(grants.mayConsume("q", "b", "g"));
    assertDenied(
        "consume on queue 'q', all partitions, group 'g'",
        () -> grants.requireConsume("q", null, "g"));
  }

  @Test
  void aWholeQueueNeedsAGrantThatNothingNarrows() {
    var grants =
        read(
            """
            [{'queue':'in','ops':['produce']},{'queue':'out','ops':['consume']},
             {'queue':'part','group':'g','ops':['consume']}]\
            """);

    grants.requireWholeQueue("in", true, false);
    grants.requireWholeQueue("out", false, true);
    assertDenied(
        "consume on queue 'in', all partitions and groups",
        () -> grants.requireWholeQueue("in", false, true));
    assertDenied(
        "produce on queue 'out', all partitions and groups",
        () -> grants.requireWholeQueue("out", true, false));
    assertDenied(
        "produce or consume on queue 'part', all partitions and groups",
        () -> grants.requireWholeQueue("part", true, true));
  }

  @Test
  void timersPairsAndMessagesOfOneNameAreGrantedApart() {
    var grants = read("[{'timers':'n','ops':['write']},{'kv':'n','key':'k','ops':['read']}]");

    grants.requireTimer("n", "k", true);
    grants.requirePair("n", "k", false);
    assertTrue(grants.mayReadPair("n", "k"));
    assertFalse(grants.mayReadPair("n", "other"));
    assertDenied("read on timers 'n', key 'k'", () -> grants.requireTimer("n", "k", false));
    assertDenied("write on kv 'n', key 'k'", () -> grants.requirePair("n", "k", true));
    assertDenied("produce or consume on queue 'n'", () -> grants.requireQueue("n"));
    assertDenied("consume on any queue", grants::requireConsumer);
  }

  @Test
  void aKeyWithScopesHasAllNames() {
    push(Grants.ALL, "q", "a");
    assertTrue(Grants.ALL.mayConsume("q", null, "g"));
    assertTrue(Grants.ALL.mayReadPair("n", "k"));
  }
}
