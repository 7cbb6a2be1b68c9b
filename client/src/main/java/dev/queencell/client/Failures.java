package dev.queencell.client;

import dev.queencell.client.QueenTransportException.Failure;
import java.util.List;

/** The constructors of the API's exceptions for failed requests, which are not public. */
record Failures(Refused refused, Unanswered unanswered) {
  interface Refused {
    QueenStatusException of(
        String request,
        int status,
        String code,
        String reason,
        String error,
        int retryAfterSeconds,
        List<String> differingOptions);
  }

  interface Unanswered {
    QueenTransportException of(String request, Failure failure, Throwable cause, boolean connected);
  }
}
