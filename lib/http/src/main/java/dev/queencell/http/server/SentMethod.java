package dev.queencell.http.server;

import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.Request;

/**
 * A request wrapper that removes the header {@code X-HTTP-Method-Override}. Javalin's routing would
 * honour that header, while access control checks the real method.
 */
final class SentMethod extends Request.Wrapper {
  private static final String OVERRIDE = "X-HTTP-Method-Override";

  private final HttpFields headers;

  private SentMethod(Request request) {
    super(request);
    this.headers = HttpFields.build(request.getHeaders()).remove(OVERRIDE).asImmutable();
  }

  /** The request itself where it has no such header. */
  static Request of(Request request) {
    return request.getHeaders().contains(OVERRIDE) ? new SentMethod(request) : request;
  }

  @Override
  public HttpFields getHeaders() {
    return headers;
  }
}
