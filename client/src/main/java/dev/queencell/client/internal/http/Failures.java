package dev.queencell.client.internal.http;

import dev.queencell.client.QueenStatusException;
import dev.queencell.client.QueenTransportException;
import dev.queencell.client.QueenTransportException.Failure;
import java.util.List;

/** The constructors of the API's exceptions for failed requests, which are not public. */
public record Failures(Refused refused, Unanswered unanswered) {
  public interface Refused {
    QueenStatusException of(
        String request,
        int status,
        String code,
        String reason,
        String error,
        int retryAfterSeconds,
        List<String> differingOptions);
  }

  public interface Unanswered {
    QueenTransportException of(String request, Failure failure, Throwable cause, boolean connected);
  }
}
