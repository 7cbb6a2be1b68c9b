package dev.queencell.client;

import java.io.Serial;

/**
 * The base class of a request's failures: the server responded with an error, or no response
 * arrived.
 */
public abstract sealed class QueenException extends QueenClientException
    permits QueenStatusException, QueenTransportException {
  @Serial private static final long serialVersionUID = 1;

  QueenException(String message, Throwable cause) {
    super(message, cause);
  }

  /**
   * A short, stable label for metrics: {@code 429.rate_limited}, {@code 500}, {@code refused},
   * {@code reset}, {@code timeout}, …
   */
  public abstract String kind();
}
