package dev.queencell.client;

/** Creates the exception for a server response that does not have the documented format. */
final class BadResponse {
  private BadResponse() {}

  static QueenTransportException of(String request, String what) {
    var cause = new IllegalStateException(what);
    return new QueenTransportException(request, QueenTransportException.Failure.BAD_ANSWER, cause);
  }
}
