package dev.queencell.broker.writer;

import java.lang.ref.WeakReference;
import java.util.UUID;

/** Lets tests of other packages see whether the writer has let go of a queue. */
public final class WriterMemory {
  private WriterMemory() {}

  public static WeakReference<Object> weakQueue(WriterCalls calls, UUID tenant, String queue) {
    return calls.onQueue(tenant, queue, WeakReference<Object>::new).orElseThrow();
  }
}
