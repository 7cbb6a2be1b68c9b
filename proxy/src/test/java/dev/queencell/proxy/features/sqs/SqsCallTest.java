package dev.queencell.proxy.features.sqs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.sqs.SqsAction;
import java.net.URLEncoder;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.From;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class SqsCallTest {
  @Test
  void aReceiveNamesItsBatchAndWaitInBothProtocols() {
    var both = new SqsCall(SqsAction.RECEIVE_MESSAGE, 7, 20);
    assertEquals(
        both,
        json(
            "ReceiveMessage",
            "{'A':[{'WaitTimeSeconds':1}],'MaxNumberOfMessages':7,'WaitTimeSeconds':'20'}"));
    assertEquals(
        both,
        SqsCall.ofQuery(
            "%41ction=ReceiveMessage", bytes("MaxNumberOfMessages=7&&WaitTimeSeconds=2%30")));
    assertEquals(
        new SqsCall(SqsAction.RECEIVE_MESSAGE, 1, SqsCall.QUEUES_WAIT),
        json("ReceiveMessage", "{}"));
  }

  @Test
  void theMessagesOfABatchAreCountedAndNotTheirAttributes() {
    var entry =
        "&SendMessageBatchRequestEntry.%d.MessageBody=a&SendMessageBatchRequestEntry.%<d.Id=a";
    var form = "Action=SendMessageBatch" + entry.formatted(1) + entry.formatted(2);
    assertEquals(2, SqsCall.ofQuery(null, bytes(form)).messages());
    assertEquals(
        2, json("SendMessageBatch", "{'Entries':[{'A':{'Entries':[1,2]}},{}]}").messages());
  }

  @Test
  void aCallIsReadAsTheBrokerReadsIt() {
    var odd = "{'cut \\ud83d':" + "1".repeat(5_000);
    assertEquals(1, json("SendMessageBatch", odd + ",'Entries':[{}]}").messages());
    assertEquals(10, json("SendMessageBatch", "{'Entries':[{},{}],'Entries':[]}").messages());
    assertEquals(5, json("ReceiveMessage", odd + ",'WaitTimeSeconds':5}").waitSeconds());
  }

  @Test
  void onlyTheSignatureIsTakenOutOfAQuery() {
    assertEquals("a=%20+&b", SqsCall.withoutSignature("X-Amz-Date=1&a=%20+&X%2DAmz-Signature=2&b"));
    assertNull(SqsCall.withoutSignature("X-Amz-Date=1"));
  }

  @Property
  void aFormGivesBackWhatWasEncoded(@ForAll @Size(max = 5) List<@From("texts") String> values) {
    var sent = new StringBuilder();
    values.forEach(value -> sent.append("&n=").append(URLEncoder.encode(value, UTF_8)));
    var form = Form.ofQuery(sent.toString());
    for (var value : values) {
      assertTrue(form.next());
      assertEquals("n", form.name());
      assertEquals(value, new String(form.value(Integer.MAX_VALUE).getBytes(ISO_8859_1), UTF_8));
    }
    assertFalse(form.next());
  }

  @Property
  void anyBodyGivesNumbersWithinTheBoundsOfSqs(@ForAll("fragments") String body) {
    for (var action : List.of("ReceiveMessage", "SendMessageBatch")) {
      for (var call :
          List.of(json(action, "{" + body), SqsCall.ofQuery("Action=" + action, bytes(body)))) {
        assertEquals(action, call.action().wireName());
        assertTrue(call.messages() >= 0 && call.messages() <= 10, call::toString);
        assertTrue(call.waitSeconds() >= -1 && call.waitSeconds() <= 20, call::toString);
      }
    }
  }

  @Provide
  Arbitrary<String> texts() {
    return Arbitraries.strings().withChars("a %&=+é€\n0F").ofMaxLength(20);
  }

  @Provide
  Arbitrary<String> fragments() {
    return Arbitraries.of(
            "'Entries':[",
            "'WaitTimeSeconds':",
            "{",
            "}",
            "]",
            ",",
            "99",
            "-1",
            "&",
            "=",
            "%",
            "%4",
            "&WaitTimeSeconds=",
            "&MaxNumberOfMessages=",
            "&Action=PurgeQueue",
            "&x.MessageBody")
        .list()
        .ofMaxSize(30)
        .map(parts -> String.join("", parts));
  }

  private static SqsCall json(String action, String body) {
    return SqsCall.ofJson("AmazonSQS." + action, bytes(body.replace('\'', '"')));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
