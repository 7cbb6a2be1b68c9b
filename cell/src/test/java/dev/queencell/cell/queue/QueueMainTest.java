package dev.queencell.cell.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * Tests the parts of the queue command-line tool that need no server. {@code
 * tests/scripts/commands.bats} runs the commands on a cell.
 */
class QueueMainTest {
  private final StringWriter err = new StringWriter();

  private int run(String... words) throws InterruptedException {
    return QueueMain.run(new PrintWriter(Writer.nullWriter()), new PrintWriter(err, true), words);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          nonsense                                  | no command 'nonsense'
          peek                                      | peek needs a queue
          stop                                      | stop needs a job
          list orders                               | unexpected argument 'orders'
          purge orders                              | purge deletes the messages of 'orders' permanently
          purge orders --yes --cause x              | no option '--cause' of purge
          replay orders --per-second 0              | --per-second is '0'; it takes a whole number from 1 to 10000
          peek orders --limit 1.5                   | --limit is '1.5'
          end-lease orders --yes                    | end-lease needs --partition
          end-lease orders --partition p            | end-lease takes the partition from a consumer
          dead-letter orders --partition p --yes    | dead-letter needs --offset
          list --cluster acme                       | --cluster needs --key-file
          list --cluster a --key-file k --tenant t  | --cluster is for the proxy and --tenant for the broker
          list --url http://ann:sesame@localhost    | --url is 'http://ann:…@localhost'
          """)
  void aWrongCommandLineEndsWithTwoAndSaysWhy(String words, String reason) throws Exception {
    assertEquals(2, run(words.split(" ", -1)));
    assertTrue(err.toString().startsWith("queue.sh: " + reason), err::toString);
    assertTrue(err.toString().endsWith("  look further: tools/queue.sh -h\n"), err::toString);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--json", "-x", "@pom.xml", "list"})
  void aSearchTextMayLookLikeAnOption(String text) throws Exception {
    assertEquals(0, run("--check", "peek", "@pom.xml", "--contains", text), err::toString);
  }

  @Test
  void aClustersKeyIsNeverSentToTheBrokerHoweverItWasSaved(@TempDir Path folder)
      throws IOException, InterruptedException {
    var key = Files.writeString(folder.resolve("key"), "qk_a_b\r\n", StandardCharsets.UTF_16);
    assertEquals(2, run("list", "--key-file", key.toString()));
    assertTrue(err.toString().contains("a cluster's API key needs --cluster"), err::toString);
  }

  @Test
  void aKeyFileWithMoreThanAKeyIsRefused(@TempDir Path folder)
      throws IOException, InterruptedException {
    var key = Files.writeString(folder.resolve("key"), "one\nX-Other: two\n");
    assertEquals(1, run("list", "--key-file", key.toString()));
    assertTrue(err.toString().contains("must hold one API key and nothing else"), err::toString);
  }

  @Test
  void aLongPayloadIsCutBetweenCharacters() {
    var payload = JsonNodeFactory.instance.stringNode("𝄞".repeat(200));
    assertEquals('"' + "𝄞".repeat(98) + "…", QueueCommands.excerpt(payload));
  }
}
