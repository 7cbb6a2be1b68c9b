package dev.queencell.proxy.upstream;

import dev.queencell.platform.Interrupts;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/**
 * Coalesces concurrent lookups into batched calls to a server. A lone lookup is sent at once. Calls
 * begin at least 10 ms apart and at most four run at a time, so high load or a slow server makes
 * the batches larger, not more frequent.
 *
 * <p>Thread-safe. Uses no thread while idle.
 */
public final class Batcher<Q, A> {
  private record Waiting<Q, A>(Q lookup, CompletableFuture<A> response) {}

  private static final long SPACING_MS = 10;
  private static final int CALLS_MAX = 4;
  private static final int WAITING_MAX = 50_000;

  private final String name;
  private final int batchMax;
  private final Function<List<Q>, Function<Q, A>> call;
  private final Semaphore calls = new Semaphore(CALLS_MAX);
  private final Queue<Waiting<Q, A>> waiting = new ArrayDeque<>();
  private boolean dispatching;

  /**
   * @param name the name of the threads
   * @param call runs a batch of lookups, and returns a function from each lookup to its result
   */
  public Batcher(String name, int batchMax, Function<List<Q>, Function<Q, A>> call) {
    this.name = name;
    this.batchMax = batchMax;
    this.call = call;
  }

  /**
   * Queues a lookup without blocking. The result fails if its call fails, or with {@link
   * RejectedExecutionException} when too many lookups are waiting.
   */
  public synchronized CompletableFuture<A> ask(Q lookup) {
    if (waiting.size() >= WAITING_MAX) {
      return CompletableFuture.failedFuture(
          new RejectedExecutionException("too many lookups are waiting"));
    }
    var response = new CompletableFuture<A>();
    waiting.add(new Waiting<>(lookup, response));
    if (!dispatching) {
      dispatching = true;
      Thread.ofVirtual().name(name).start(this::dispatch);
    }
    return response;
  }

  private void dispatch() {
    do {
      calls.acquireUninterruptibly();
      var batch = take();
      Thread.ofVirtual().name(name).start(() -> respond(batch));
      Interrupts.sleep(SPACING_MS);
    } while (goesOn());
  }

  private synchronized List<Waiting<Q, A>> take() {
    var batch = new ArrayList<Waiting<Q, A>>();
    while (batch.size() < batchMax && !waiting.isEmpty()) {
      batch.add(waiting.remove());
    }
    return batch;
  }

  private synchronized boolean goesOn() {
    dispatching = !waiting.isEmpty();
    return dispatching;
  }

  private void respond(List<Waiting<Q, A>> batch) {
    try {
      var responses = call.apply(batch.stream().map(Waiting::lookup).toList());
      batch.forEach(one -> one.response().complete(responses.apply(one.lookup())));
    } catch (RuntimeException | Error e) {
      batch.forEach(one -> one.response().completeExceptionally(e));
    } finally {
      calls.release();
    }
  }
}
