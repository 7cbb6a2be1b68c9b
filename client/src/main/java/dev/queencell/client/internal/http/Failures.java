package dev.queencell.client.internal.http;

import dev.queencell.client.QueenStatusException;
import dev.queencell.client.QueenTransportException;
import dev.queencell.client.QueenTransportException.Failure;
import java.io.Serializable;
import java.util.List;
import java.util.function.BiFunction;

/** The constructors of the API's exceptions for failed requests, which are not public. */
public record Failures(
    BiFunction<String, Refusal, QueenStatusException> refused, Unanswered unanswered) {
  /** The fields of an error response. */
  public record Refusal(
      int status, String code, String reason, int retryAfterSeconds, List<String> options)
      implements Serializable {}

  public interface Unanswered {
    QueenTransportException of(String request, Failure failure, Throwable cause, boolean connected);
  }
}
