package dev.queencell.proxy.egress;

import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Resolves host names on a bounded pool of platform threads: the system's resolver can't be
 * interrupted, and would pin a virtual thread's carrier. A tenant has one lookup at a time, also
 * after its caller has given up, so a name that never resolves holds one thread.
 *
 * <p>Thread-safe.
 */
final class Lookups implements AutoCloseable {
  /** A blocking lookup, such as the system's. */
  interface Resolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  private record Lookup(String host, CompletableFuture<List<InetAddress>> addresses) {}

  private static final int THREADS_MAX = 64;
  private static final long THREAD_IDLE_SECONDS = 10;

  private final Resolver resolver;
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS_MAX,
          THREADS_MAX,
          THREAD_IDLE_SECONDS,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().daemon().name("target-lookup").factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  /** By tenant. Guarded by the monitor. */
  private final Map<String, Lookup> running = new HashMap<>();

  Lookups(Resolver resolver) {
    this.resolver = resolver;
    threads.allowCoreThreadTimeOut(true);
  }

  /** The addresses of a host; empty for an unknown one. */
  List<InetAddress> resolve(String tenant, String host, CallDeadline deadline)
      throws SocketTimeoutException, InterruptedException {
    try {
      while (true) {
        var lookup = join(tenant, host);
        var addresses = lookup.addresses.get(deadline.leftNs(), TimeUnit.NANOSECONDS);
        if (lookup.host.equals(host)) {
          return addresses;
        }
      }
    } catch (ExecutionException | TimeoutException e) {
      throw new SocketTimeoutException("the lookup of " + host + " timed out");
    }
  }

  /** The tenant's running lookup, perhaps of another host; starts one if there is none. */
  private synchronized Lookup join(String tenant, String host) {
    var lookup = running.get(tenant);
    if (lookup != null) {
      return lookup;
    }
    var started = new Lookup(host, new CompletableFuture<>());
    running.put(tenant, started);
    threads.execute(() -> run(tenant, started));
    return started;
  }

  private void run(String tenant, Lookup lookup) {
    List<InetAddress> found = List.of();
    try {
      found = List.of(resolver.resolve(lookup.host));
    } catch (UnknownHostException e) {
      // The host has no address.
    } finally {
      synchronized (this) {
        running.remove(tenant);
      }
      lookup.addresses.complete(found);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
