package dev.queencell.client;

/** Makes the exception for an answer that does not have the documented form. */
final class BadResponse {
  private BadResponse() {}

  static QueenTransportException of(String request, String what) {
    var cause = new IllegalStateException(what);
    return new QueenTransportException(request, QueenTransportException.Failure.BAD_ANSWER, cause);
  }
}
