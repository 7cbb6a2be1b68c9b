package dev.queencell.state.broker;

import dev.queencell.platform.BlockingClient;
import dev.queencell.state.control.Cells.Cell;
import dev.queencell.state.control.TransactionRunner;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;

/**
 * Stores which cells (installations) have a healthy broker, so that placing a cluster waits for no
 * call. A lone cell is not probed, since there is no choice. Thread-safe.
 */
public final class CellProbes implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final TransactionRunner transactions;
  private final BlockingClient http = new BlockingClient(TIMEOUT);

  public CellProbes(TransactionRunner transactions) {
    this.transactions = transactions;
  }

  public void probeAll() {
    probe(null);
  }

  /**
   * Probes the brokers at the same time.
   *
   * @param slug of one cell, or null for all
   */
  public void probe(String slug) {
    var cells = transactions.list("cells/to_probe", Cell.class, slug);
    var responding = ConcurrentHashMap.<String>newKeySet();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var cell : cells) {
        for (var url : cell.brokerUrls()) {
          threads.execute(() -> {
            if (BrokerNamespace.isHealthy(http, url, TIMEOUT)) {
              responding.add(cell.slug());
            }
          });
        }
      }
    }
    // The stop of this service ends the calls, and says nothing about the cells.
    if (!cells.isEmpty() && !Thread.currentThread().isInterrupted()) {
      var probed = cells.stream().map(Cell::slug).toList();
      transactions.change(
          tx -> tx.change("cells/set_responding", probed, responding.stream().toList()));
    }
  }

  @Override
  public void close() {
    http.close();
  }
}
