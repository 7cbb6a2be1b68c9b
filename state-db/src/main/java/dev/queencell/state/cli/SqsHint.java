package dev.queencell.state.cli;

import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** What is printed behind a new key: its SQS pair, and a call that works as printed. */
final class SqsHint {
  @Option(names = "--proxy-url", defaultValue = "${env:QUEENCELL_PROXY_URL:-http://127.0.0.1:6711}")
  private String proxyUrl;

  /** Empty for an answer without a pair. */
  String text(JsonNode answer) {
    var pair = answer.get("sqs");
    return pair == null
        ? ""
        : """


      The same key for programs that speak Amazon SQS:
        export AWS_ACCESS_KEY_ID=%s
        export AWS_SECRET_ACCESS_KEY=%s
        aws sqs list-queues --region us-east-1 --endpoint-url '%s'"""
            .formatted(
                pair.get("access_key_id").stringValue(),
                pair.get("secret_access_key").stringValue(),
                proxyUrl);
  }
}
