package dev.queencell.api.json;

import dev.queencell.platform.HttpProblem;

/**
 * Detects the binary push format of Queen MQ's client libraries, which is not supported, so that it
 * gets a clear error instead of one about malformed JSON.
 */
public final class BinaryPush {
  private BinaryPush() {}

  /** Throws a 415 when the body of a push is in the binary format. */
  public static void refuse(byte[] body) {
    if (body.length >= 3 && body[0] == 'Q' && body[1] == 'P' && body[2] == 'B') {
      throw new HttpProblem(
          415,
          "binary pushes (QPB1, application/x-queen-push) are not supported; push JSON",
          "unsupported_media_type");
    }
  }
}
