package dev.queencell.client.internal.http;

import java.io.Serial;

/** Thrown when the transport was closed before a request could be sent. */
public final class TransportClosedException extends IllegalStateException {
  @Serial private static final long serialVersionUID = 1;

  TransportClosedException() {
    super("the transport is closed");
  }
}
