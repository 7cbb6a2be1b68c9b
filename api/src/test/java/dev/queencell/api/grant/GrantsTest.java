package dev.queencell.api.grant;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import java.util.Collections;
import org.junit.jupiter.api.Test;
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
    assertEquals("grants is 4098 bytes of JSON; at most 4096", refusal(large));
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
}
