package dev.queencell.proxy.metrics;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.process.JvmAllocation;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class EdgeMetricsTest {
  @Test
  void aScrapeOnAVirtualThreadAllocatesAFewMegabytesAtMost() {
    try (var metrics = new EdgeMetrics()) {
      long bytes = LongStream.generate(() -> bytesOfScrape(metrics)).limit(3).min().orElseThrow();

      assertTrue(bytes < 4_000_000, bytes + " bytes");
    }
  }

  private static long bytesOfScrape(EdgeMetrics metrics) {
    long before = JvmAllocation.totalBytes();
    CompletableFuture.runAsync(() -> metrics.scrape(null), Thread::startVirtualThread).join();
    return JvmAllocation.totalBytes() - before;
  }
}
