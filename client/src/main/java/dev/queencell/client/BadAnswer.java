package dev.queencell.client;

/** Makes the exception for an answer that breaks the contract. */
final class BadAnswer {
  private BadAnswer() {}

  static QueenTransportException of(String request, String what) {
    var cause = new IllegalStateException(what);
    return new QueenTransportException(request, QueenTransportException.Failure.BAD_ANSWER, cause);
  }
}
