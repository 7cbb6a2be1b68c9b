package dev.queencell.api.json;

import dev.queencell.platform.HttpProblem;

/** Recognises the binary pushes of Queen MQ's libraries, which would pass for malformed JSON. */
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
