package dev.queencell.state.http;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.token.Sha256;
import dev.queencell.state.control.Refusal;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.security.MessageDigest;

/**
 * Rejects a request unless a given header has the expected token. Both values are hashed first and
 * then compared in constant time, so that timing reveals neither content nor length.
 *
 * <p>Thread-safe.
 */
final class TokenGuard implements Handler {
  private final String header;
  private final byte[] wanted;

  TokenGuard(String header, String token) {
    this.header = header;
    this.wanted = Sha256.of(token);
  }

  /**
   * Checks before anything else of the request is read.
   *
   * @throws HttpProblem 401 {@code unauthorized}
   */
  @Override
  public void handle(Context ctx) {
    var sent = ctx.req().getHeader(header);
    if (sent == null || !MessageDigest.isEqual(Sha256.of(sent), wanted)) {
      throw Refusal.unauthorized("the header %s is missing or wrong".formatted(header));
    }
  }
}
