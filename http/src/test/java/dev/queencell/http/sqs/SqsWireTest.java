package dev.queencell.http.sqs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SqsWireTest {
  @Test
  void callsOfSqsAreToldFromTheConsoleAndTheNativeApi() {
    assertThat(SqsProtocol.claims("POST", "/", null)).isTrue();
    assertThat(SqsProtocol.claims("GET", "/", "Version=1&Action=ListQueues")).isTrue();
    assertThat(SqsProtocol.claims("GET", "/000000000000/jobs.fifo", null)).isTrue();
    assertThat(SqsProtocol.claims("GET", "/", "NoAction=1")).isFalse();
    assertThat(SqsProtocol.claims("PUT", "/", null)).isFalse();
    assertThat(SqsProtocol.claims("POST", "/000000000000/jobs/more", null)).isFalse();
    assertThat(SqsProtocol.claims("POST", "/api/v1/push", null)).isFalse();
  }

  @Test
  void aTargetNamesAnActionOnlyBehindItsPrefix() {
    assertThat(SqsAction.ofTarget("AmazonSQS.PurgeQueue")).contains(SqsAction.PURGE_QUEUE);
    assertThat(SqsAction.ofTarget("PurgeQueue")).isEmpty();
  }

  @Test
  void aJsonErrorHasItsTypeInTheBodyAndItsCodeInAHeader() {
    var refusal = SqsError.QUEUE_DOES_NOT_EXIST.because("no such queue");
    Map<String, String> headers = new HashMap<>();
    refusal.headers(SqsProtocol.JSON, "7", headers::put);

    assertThat(new String(refusal.body(SqsProtocol.JSON, "7"), UTF_8))
        .isEqualTo(
            "{\"__type\":\"com.amazonaws.sqs#QueueDoesNotExist\",\"message\":\"no such queue\"}");
    assertThat(headers)
        .containsEntry("x-amzn-query-error", "AWS.SimpleQueueService.NonExistentQueue;Sender");
  }

  @Test
  void anXmlErrorIsWellFormedWhateverItsTextQuotes() {
    var refusal = SqsError.REQUEST_THROTTLED.because("<a>&\0\ud800");

    assertThat(new String(refusal.body(SqsProtocol.QUERY, "7"), UTF_8))
        .endsWith(
            "<Error><Type>Receiver</Type><Code>RequestThrottled</Code>"
                + "<Message>&lt;a&gt;&amp;??</Message></Error>"
                + "<RequestId>7</RequestId></ErrorResponse>");
  }
}
