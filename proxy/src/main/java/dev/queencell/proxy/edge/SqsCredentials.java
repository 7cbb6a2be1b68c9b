package dev.queencell.proxy.edge;

import dev.queencell.api.sqs.AccessKeyId;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.proxy.directory.Directory;
import dev.queencell.proxy.directory.StateAwayException;
import java.util.UUID;

/** The route that tells the holder of an API key the key's SQS pair. No broker is asked. */
final class SqsCredentials {
  private static final String PATH = "/api/v1/sqs/credentials";

  private SqsCredentials() {}

  static boolean claims(String method, String path) {
    return path.equals(PATH) && method.equals("POST");
  }

  /**
   * The answer to an admitted request. May wait for the tenant state.
   *
   * @throws HttpProblem 403 for a session, 404 when the tenant state has no pairs
   */
  static byte[] answer(Directory directory, Credential credential) {
    if (credential.keyHash() == null) {
      throw Refusals.forbidden("an API key; a session has no SQS pair");
    }
    try {
      var key = directory.keyByHash(credential.keyHash(), true).orElseThrow(Refusals::unauthorized);
      if (key.sqsSecret() == null) {
        throw new HttpProblem(
            404,
            "there are no SQS pairs: the tenant state has no QUEENCELL_SQS_SECRET",
            "not_configured");
      }
      return Json.bytes(
          Json.object()
              .put("access_key_id", AccessKeyId.of(UUID.fromString(key.id())))
              .put("secret_access_key", key.sqsSecret()));
    } catch (StateAwayException e) {
      throw Refusals.stateAway();
    }
  }
}
