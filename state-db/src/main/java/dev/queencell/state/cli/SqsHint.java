package dev.queencell.state.cli;

import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/**
 * Builds the text that is printed after a new API key: its SQS credentials, and example commands
 * that use the key.
 */
final class SqsHint {
  @Option(names = "--proxy-url")
  private String givenUrl;

  /** The given URL, else the cell's public URL, else the proxy's own address. */
  String url(ControlPlane plane) {
    if (givenUrl != null) {
      return givenUrl;
    }
    var proxyUrl = System.getenv().getOrDefault("QUEENCELL_PROXY_URL", "http://127.0.0.1:6711");
    try {
      var url = plane.get("/sign-up").path("public_url").asString("");
      return url.isEmpty() ? proxyUrl : url;
    } catch (CommandException e) {
      // The new key is shown only this once, so its output must not fail.
      return proxyUrl;
    }
  }

  /**
   * Empty for a response without a key. Scripts search the output for the key, so the example push
   * does not repeat it.
   */
  String firstPush(ControlPlane plane, JsonNode response) {
    return !response.hasNonNull("api_key")
        ? ""
        : """


        A first push, with that API key in KEY:
          curl -sS '%s/api/v1/push' -H "Authorization: Bearer $KEY" \\
            -H 'Content-Type: application/json' -d '{"items":[{"queue":"hello","payload":"world"}]}'\
        """
            .formatted(url(plane));
  }

  /** Empty for a response without SQS credentials. */
  String text(ControlPlane plane, JsonNode response) {
    var pair = response.get("sqs");
    return pair == null
        ? ""
        : """


        The same API key as credentials for Amazon SQS clients:
          export AWS_ACCESS_KEY_ID=%s
          export AWS_SECRET_ACCESS_KEY=%s
          aws sqs list-queues --region us-east-1 --endpoint-url '%s'\
        """
            .formatted(
                pair.get("access_key_id").stringValue(),
                pair.get("secret_access_key").stringValue(),
                url(plane));
  }
}
