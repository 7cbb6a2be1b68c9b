package dev.queencell.api.sqs;

import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** The two wire protocols of SQS. A response uses the protocol of its request. */
public enum SqsProtocol {
  /** A JSON body, and the action in the header {@code X-Amz-Target}. */
  JSON("application/x-amz-json-1.0"),
  /** Form parameters in the body or the query, and responses in XML. */
  QUERY("text/xml");

  public static final String XML_NAMESPACE = "http://queue.amazonaws.com/doc/2012-11-05/";

  /** A request holds 1 MiB of messages, and a JSON escape spells one byte with six. */
  public static final int BODY_BYTES_MAX = (6 * 1024 + 256) * 1024;

  /** The path of a queue at AWS, at ElasticMQ and GoAWS, and in the path style of LocalStack. */
  private static final Pattern QUEUE_PATH =
      Pattern.compile("/([0-9]{12}|queue|queue/[^/]+/[0-9]{12})/[^/]+/?");

  private static final Pattern NAMES_ACTION = Pattern.compile("(^|&)Action=");

  private final String contentType;

  SqsProtocol(String contentType) {
    this.contentType = contentType;
  }

  /**
   * Whether a request is a call of SQS. A GET of {@code /} without an action is a browser's.
   *
   * @param query null for none
   */
  public static boolean claims(String method, String path, String query) {
    boolean posts = method.equals("POST");
    if (path == null || path.isEmpty() || !(posts || method.equals("GET"))) {
      return false;
    }
    if (path.length() == 1) {
      return posts || (query != null && NAMES_ACTION.matcher(query).find());
    }
    return (Character.isDigit(path.charAt(1)) || path.startsWith("/queue/"))
        && QUEUE_PATH.matcher(path).matches();
  }

  /**
   * The protocol of a request.
   *
   * @param header gives the value of a header field, or null
   */
  public static SqsProtocol of(UnaryOperator<String> header) {
    if (header.apply(SqsHeaders.TARGET) != null) {
      return JSON;
    }
    var type = header.apply("Content-Type");
    return type != null && type.startsWith("application/x-amz-json") ? JSON : QUERY;
  }

  /** A new id for a response. Only logs of clients show the id, so it need not be unguessable. */
  public static String requestId() {
    var random = ThreadLocalRandom.current();
    return new UUID(random.nextLong(), random.nextLong()).toString();
  }

  /** The {@code Content-Type} of responses. */
  public String contentType() {
    return contentType;
  }
}
