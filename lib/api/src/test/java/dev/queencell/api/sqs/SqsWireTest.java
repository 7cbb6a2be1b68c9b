package dev.queencell.api.sqs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SqsWireTest {
  @Test
  void callsOfSqsAreDistinguishedFromTheConsoleAndTheNativeApi() {
    assertTrue(SqsProtocol.claims("POST", "/", null));
    assertTrue(SqsProtocol.claims("GET", "/", "Version=1&Action=ListQueues"));
    assertTrue(SqsProtocol.claims("GET", "/000000000000/jobs.fifo", null));
    assertFalse(SqsProtocol.claims("GET", "/", "NoAction=1"));
    assertFalse(SqsProtocol.claims("PUT", "/", null));
    assertFalse(SqsProtocol.claims("POST", "/000000000000/jobs/more", null));
    assertFalse(SqsProtocol.claims("POST", "/api/v1/push", null));
  }

  @Test
  void aTargetNamesAnActionOnlyBehindItsPrefix() {
    assertEquals(Optional.of(SqsAction.PURGE_QUEUE), SqsAction.ofTarget("AmazonSQS.PurgeQueue"));
    assertEquals(Optional.empty(), SqsAction.ofTarget("PurgeQueue"));
  }

  @Test
  void aJsonErrorHasItsTypeInTheBodyAndItsCodeInAHeader() {
    var refusal = SqsError.QUEUE_DOES_NOT_EXIST.because("no such queue");
    Map<String, String> headers = new HashMap<>();
    refusal.headers(SqsProtocol.JSON, "7", headers::put);

    assertEquals(
        "{\"__type\":\"com.amazonaws.sqs#QueueDoesNotExist\",\"message\":\"no such queue\"}",
        new String(refusal.body(SqsProtocol.JSON, "7"), UTF_8));
    assertEquals(
        "AWS.SimpleQueueService.NonExistentQueue;Sender", headers.get("x-amzn-query-error"));
  }

  @Test
  void anXmlErrorIsWellFormedWhateverItsTextQuotes() {
    var refusal = SqsError.REQUEST_THROTTLED.because("<a>&\0\ud800");

    var xml = new String(refusal.body(SqsProtocol.QUERY, "7"), UTF_8);
    assertTrue(
        xml.endsWith(
            "<Error><Type>Receiver</Type><Code>RequestThrottled</Code>"
                + "<Message>&lt;a&gt;&amp;??</Message></Error>"
                + "<RequestId>7</RequestId></ErrorResponse>"),
        xml);
  }
}
