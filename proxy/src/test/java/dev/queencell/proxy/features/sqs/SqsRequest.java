package dev.queencell.proxy.features.sqs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.sqs.SqsError;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.proxy.EdgeClient;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4FamilyHttpSigner.AuthLocation;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

/**
 * An SQS request that the AWS SDK's signer signs and an {@link EdgeClient} sends, so that a test
 * may change it in between. The SDK opens no connection.
 */
public final class SqsRequest {
  /** The SQS access key id and secret that belong to an API key. */
  public record Pair(String id, String secret) {
    /** Asks a proxy for it. */
    public static Pair of(EdgeClient client, String key) {
      var response = client.post("/api/v1/sqs/credentials").host("127.0.0.1").key(key).send();
      assertEquals(200, response.status(), response::text);
      return new Pair(
          response.json().get("access_key_id").stringValue(),
          response.json().get("secret_access_key").stringValue());
    }
  }

  private final SdkHttpRequest.Builder request =
      SdkHttpRequest.builder().uri(URI.create("http://127.0.0.1:6711/")).method(SdkHttpMethod.POST);
  private final String body;
  private String region = "us-east-1";
  private String service = "sqs";
  private Duration clockAhead = Duration.ZERO;
  private Duration presignedFor;
  private Consumer<SdkHttpRequest.Builder> afterSigning = _ -> {};
  private UnaryOperator<String> sentBody = UnaryOperator.identity();
  private boolean chunked;

  private SqsRequest(String body) {
    this.body = body;
  }

  /** A call in the JSON protocol; the body is written with single quotes. */
  public static SqsRequest json(String action, String body) {
    return new SqsRequest(body.replace('\'', '"'))
        .header("Content-Type", "application/x-amz-json-1.0")
        .header("X-Amz-Target", "AmazonSQS." + action);
  }

  /** A POST in the Query protocol, with the type that boto3 and PHP send. */
  public static SqsRequest form(String body) {
    return new SqsRequest(body)
        .header("Content-Type", "application/x-www-form-urlencoded; charset=utf-8");
  }

  /** A GET in the Query protocol. */
  public static SqsRequest get(String url) {
    var get = new SqsRequest("");
    get.request.method(SdkHttpMethod.GET).uri(URI.create(url));
    return get;
  }

  public SqsRequest host(String host) {
    request.host(host);
    return this;
  }

  public SqsRequest port(int port) {
    request.port(port);
    return this;
  }

  SqsRequest header(String name, String value) {
    request.appendHeader(name, value);
    return this;
  }

  SqsRequest scope(String ofRegion, String ofService) {
    region = ofRegion;
    service = ofService;
    return this;
  }

  SqsRequest clockAhead(Duration ahead) {
    clockAhead = ahead;
    return this;
  }

  public SqsRequest presignedFor(Duration life) {
    presignedFor = life;
    return this;
  }

  public SqsRequest afterSigning(Consumer<SdkHttpRequest.Builder> change) {
    afterSigning = change;
    return this;
  }

  SqsRequest bodyAfterSigning(UnaryOperator<String> change) {
    sentBody = change;
    return this;
  }

  SqsRequest chunked() {
    chunked = true;
    return this;
  }

  public EdgeClient.Response send(EdgeClient client, Pair pair) {
    return signed(client, pair).send();
  }

  public EdgeClient.Call signed(EdgeClient client, Pair pair) {
    var sent = sign(pair);
    var query = sent.encodedQueryParameters().map(text -> "?" + text).orElse("");
    var call = client.call(sent.method().name(), sent.encodedPath() + query);
    sent.forEachHeader((name, values) -> values.forEach(value -> call.header(name, value)));
    return chunked ? call.chunked(body) : call.body(sentBody.apply(body).getBytes(UTF_8));
  }

  /** The signed headers, each as a line with its end. */
  public String headerLines(Pair pair) {
    var lines = new StringBuilder();
    sign(pair)
        .forEachHeader(
            (name, values) -> lines.append(name + ": " + String.join(",", values) + "\r\n"));
    return lines.toString();
  }

  public byte[] body() {
    return body.getBytes(UTF_8);
  }

  private SdkHttpRequest sign(Pair pair) {
    var signing =
        SignRequest.builder(AwsCredentialsIdentity.create(pair.id(), pair.secret()))
            .request(request.build())
            .payload(ContentStreamProvider.fromUtf8String(body))
            .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, service)
            .putProperty(AwsV4HttpSigner.REGION_NAME, region)
            .putProperty(
                AwsV4HttpSigner.SIGNING_CLOCK, Clock.offset(Clock.systemUTC(), clockAhead));
    if (presignedFor != null) {
      signing
          .putProperty(AwsV4HttpSigner.AUTH_LOCATION, AuthLocation.QUERY_STRING)
          .putProperty(AwsV4HttpSigner.EXPIRATION_DURATION, presignedFor);
    }
    var changed = AwsV4HttpSigner.create().sign(signing.build()).request().toBuilder();
    afterSigning.accept(changed);
    return changed.build();
  }

  public static void assertServed(EdgeClient.Response response) {
    assertEquals(200, response.status(), response::text);
  }

  /** The response is this error, in the form of its protocol. */
  public static void assertError(SqsError error, EdgeClient.Response response) {
    assertEquals(error.status(), response.status(), response::text);
    assertNotNull(response.header("x-amzn-RequestId"), response::text);
    if (response.header("content-type").equals(SqsProtocol.JSON.contentType())) {
      assertEquals(
          "com.amazonaws.sqs#" + error.type(), response.json().get("__type").stringValue());
      assertTrue(response.header("x-amzn-query-error").startsWith(error.code() + ";"));
    } else {
      assertTrue(response.text().contains("<Code>" + error.code() + "</Code>"), response::text);
    }
  }

  /** The response is that of a receive on an empty queue. */
  static void assertNoMessages(EdgeClient.Response response) {
    assertServed(response);
    assertNotNull(response.header("x-amzn-RequestId"));
    if (response.header("content-type").equals(SqsProtocol.JSON.contentType())) {
      assertEquals("{}", response.text());
    } else {
      assertTrue(response.text().contains("<ReceiveMessageResult/>"), response::text);
    }
  }
}
