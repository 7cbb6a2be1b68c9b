package dev.queencell.broker.features.sqs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsError;
import dev.queencell.api.sqs.SqsException;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * Compares the parsers and writers of both SQS wire protocols with those of the JDK and Jackson.
 */
class WireTest {
  private static final String SOME = "ab.&=+%<>]\"'\\ \t\r\n\u0085é\u2028\ufffd";

  @Provide
  Arbitrary<String> texts() {
    var characters = SOME.chars().mapToObj(Character::toString).collect(Collectors.toList());
    characters.addAll(List.of("😀", "]]>", "&#xD;", "%41"));
    return Arbitraries.of(characters).list().ofMaxSize(30).map(parts -> String.join("", parts));
  }

  @Provide
  Arbitrary<Map<String, String>> maps() {
    return Arbitraries.maps(texts(), texts()).ofMaxSize(12);
  }

  @Provide
  Arbitrary<byte[]> noise() {
    var pieces =
        "Tag Tags .1 .2 . Key Value = & % %FF %C3 + { } [ ] : , \" \"Tags\" \\ \\ud800 null 1 x";
    return Arbitraries.of(pieces.split(" ", -1))
        .list()
        .ofMaxSize(20)
        .map(parts -> String.join("", parts).getBytes(UTF_8));
  }

  @Property(tries = 300)
  void bothReadersGiveBackWhatAClientHasSent(
      @ForAll("texts") String body, @ForAll("maps") Map<String, String> tags) {
    var sent = Json.object().put("MessageBody", body);
    sent.set("Tags", Json.mapper().valueToTree(tags));
    tags.keySet().forEach(sent.putArray("AttributeNames")::add);
    var form = SqsClient.form("TagQueue", sent);
    for (var read :
        List.of(
            JsonReader.read(Json.bytes(sent)),
            FormReader.read(null, form.getBytes(UTF_8)),
            FormReader.read(form, new byte[0]))) {
      assertEquals(body, read.text("MessageBody"));
      assertEquals(tags, read.textMap(Plural.TAGS));
      assertEquals(List.copyOf(tags.keySet()), read.texts(Plural.ATTRIBUTE_NAMES));
    }
  }

  @Property(tries = 2_000)
  void anyBodyIsReadAsWellFormedTextOrRefusedAsTheSendersFault(@ForAll("noise") byte[] body) {
    List<Supplier<Parameters>> readers =
        List.of(() -> JsonReader.read(body), () -> FormReader.read(null, body));
    for (var reader : readers) {
      try {
        var read = reader.get();
        read.textMap(Plural.TAGS).forEach((_, value) -> assertFalse(value.contains("\ufffd")));
        var value = read.bytes("x");
        assertTrue(value == null || Utf8.firstInvalid(value.toBytes()) < 0);
      } catch (SqsException refusal) {
        assertEquals(400, refusal.error().status());
      }
    }
  }

  @Property(tries = 300)
  void bothWritersKeepEveryLetter(
      @ForAll("texts") String body, @ForAll("maps") Map<String, String> tags) {
    var expected = Json.object().put("Body", body);
    if (!tags.isEmpty()) {
      expected.set("Tags", Json.mapper().valueToTree(tags));
    }
    var json = new JsonResult(0).text("Body", body).textMap(Plural.TAGS, tags).end();
    assertEquals(expected, Json.mapper().readTree(json.toBytes()));
    var xml = new XmlResult(SqsAction.LIST_QUEUE_TAGS, "r".repeat(36), 0);
    var document = xml.text("Body", body).textMap(Plural.TAGS, tags).end().text();
    assertEquals(expected, SqsClient.result("ListQueueTags", document));
  }

  @Example
  void theCharactersOfABodyAreThoseOfXml() {
    for (int c = 0; c <= 0x10100; c++) {
      boolean allowed =
          c == 9
              || c == 10
              || c == 13
              || (c >= 0x20 && c <= 0xd7ff)
              || (c >= 0xe000 && c <= 0xfffd)
              || c >= 0x10000;
      var text = Character.toString(c);
      assertEquals(allowed, Texts.isAllowed(text));
      if (c < 0xd800 || c > 0xdfff) {
        assertEquals(allowed, Texts.isAllowed(Slice.utf8(text)));
      }
    }
    assertFalse(Texts.isAllowed(JsonReader.read("{\"b\":\"\\ud800\"}".getBytes(UTF_8)).bytes("b")));
    assertFalse(Texts.isAllowed(FormReader.read("b=%ED%A0%80", new byte[0]).bytes("b")));
  }

  @Example
  void aRequestIsBoundedInBreadthAndDepth() {
    var wide = IntStream.rangeClosed(0, Parameters.NODES_MAX).mapToObj(i -> "n" + i + "=");
    for (var form :
        List.of(
            wide.collect(Collectors.joining("&")),
            "a.".repeat(9),
            "n".repeat(257),
            "&".repeat(2_000))) {
      assertRefused(() -> FormReader.read(form, new byte[0]));
    }
    for (var json : List.of("[" + "1,".repeat(Parameters.NODES_MAX) + "1]", "[".repeat(100_000))) {
      assertRefused(() -> JsonReader.read(("{\"a\":" + json + "}").getBytes(UTF_8)));
    }
  }

  @Example
  void aJsonObjectIsNoListAndAnArrayNoMap() {
    var read =
        JsonReader.read("{\"AttributeNames\":{\"1\":\"a\"},\"Tags\":[\"a\"]}".getBytes(UTF_8));
    assertRefused(() -> read.texts(Plural.ATTRIBUTE_NAMES));
    assertRefused(() -> read.textMap(Plural.TAGS));
    // PHP spells an empty map as an empty array.
    assertEquals(Map.of(), JsonReader.read("{\"Tags\":[]}".getBytes(UTF_8)).textMap(Plural.TAGS));
  }

  @Example
  void aResultWithoutMembersIsAnEmptyElement() {
    var xml = new XmlResult(SqsAction.RECEIVE_MESSAGE, "r", 0).text("Absent", (String) null);
    assertTrue(xml.end().text().contains("<ReceiveMessageResult/><ResponseMetadata>"));
  }

  private static void assertRefused(Supplier<?> reading) {
    assertEquals(
        SqsError.INVALID_PARAMETER_VALUE, assertThrows(SqsException.class, reading::get).error());
  }

  @Example
  void theElementsOfAFormStandInTheOrderOfTheirNumbers() {
    var read =
        FormReader.read(
            "AttributeName.10=c&AttributeName.2=b&AttributeName.1=a&Tag.Key=k&Tag.Value=v",
            new byte[0]);
    assertEquals(List.of("a", "b", "c"), read.texts(Plural.ATTRIBUTE_NAMES));
    assertEquals(Map.of("k", "v"), read.textMap(Plural.TAGS));
  }

  @Example
  void everyGroupIdHasAPartitionOfItsOwnThatTheNativeApiCanName() {
    var groups =
        List.of(".", "..", "...", "a.b", "a/../b", "a/./b", "./".repeat(64), "/" + ".".repeat(127));
    var partitions =
        groups.stream().map(group -> Partitions.of(true, group, 0)).distinct().toList();
    assertEquals(groups.size(), partitions.size());
    partitions.forEach(name -> assertNull(Names.problemOf(name), name));
  }
}
