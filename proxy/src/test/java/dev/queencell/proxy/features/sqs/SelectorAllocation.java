package dev.queencell.proxy.features.sqs;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.queencell.proxy.EdgeClient;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Sends requests over one connection, and measures the heap that this JVM's selector threads
 * allocate for each.
 */
final class SelectorAllocation {
  private static final ThreadMXBean THREADS =
      ManagementFactory.getPlatformMXBean(ThreadMXBean.class);

  private final Socket connection;
  private final Map<String, List<Long>> bytesByName = new TreeMap<>();

  SelectorAllocation(Socket connection) {
    this.connection = connection;
  }

  /** Sends a call that must succeed. */
  EdgeClient.Response send(String name, EdgeClient.Call call) {
    var selectors = selectorIds();
    long before = Arrays.stream(THREADS.getThreadAllocatedBytes(selectors)).sum();
    var response = call.sendOver(connection);
    long after = Arrays.stream(THREADS.getThreadAllocatedBytes(selectors)).sum();
    bytesByName.computeIfAbsent(name, _ -> new ArrayList<>()).add(after - before);
    assertTrue(response.status() == 200 || response.status() == 201, response::text);
    return response;
  }

  /** The median for each name, which leaves out first calls and the work of other servers. */
  Map<String, Long> medianBytes() {
    var medians = new TreeMap<String, Long>();
    bytesByName.forEach(
        (name, bytes) -> medians.put(name, bytes.stream().sorted().toList().get(bytes.size() / 2)));
    return medians;
  }

  private static long[] selectorIds() {
    return Arrays.stream(THREADS.getThreadInfo(THREADS.getAllThreadIds()))
        .filter(thread -> thread != null && thread.getThreadName().startsWith("jetty"))
        .mapToLong(thread -> thread.getThreadId())
        .toArray();
  }
}
