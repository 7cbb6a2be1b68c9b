package dev.queencell.proxy.features.sqs;

import dev.queencell.api.sqs.SqsError;
import dev.queencell.api.sqs.SqsException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Implements {@code GetCallerIdentity}, the only supported action of AWS STS, because Terraform
 * calls it before any SQS call.
 */
final class CallerIdentity {
  static final String SERVICE = "sts";

  private static final String ACTION = "GetCallerIdentity";
  private static final int ACTION_BYTES_MAX = 128;

  private CallerIdentity() {}

  /**
   * Checks the action of a call of STS.
   *
   * @param query null for none
   * @throws SqsException for any other action
   */
  static void checkAction(String query, byte[] body) {
    for (var form : List.of(Form.ofQuery(query), new Form(body))) {
      while (form.next()) {
        if (form.name().equals("Action") && form.value(ACTION_BYTES_MAX).equals(ACTION)) {
          return;
        }
      }
    }
    throw SqsError.UNSUPPORTED_OPERATION.because(
        "of the service sts, only the action " + ACTION + " is supported");
  }

  /** The response in XML. The id is that of valid credentials, and so needs no escapes. */
  static byte[] response(String accessKeyId, String requestId) {
    return """
    <GetCallerIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">\
    <GetCallerIdentityResult><Arn>arn:aws:iam::000000000000:user/%s</Arn><UserId>%s</UserId>\
    <Account>000000000000</Account></GetCallerIdentityResult>\
    <ResponseMetadata><RequestId>%s</RequestId></ResponseMetadata></GetCallerIdentityResponse>\
    """
        .formatted(accessKeyId, accessKeyId, requestId)
        .getBytes(StandardCharsets.UTF_8);
  }
}
