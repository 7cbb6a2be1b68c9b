package dev.queencell.state.features.move;

import dev.queencell.state.control.Cells.Cell;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Rehearsal;
import dev.queencell.state.control.TransactionRunner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;

/**
 * What the brokers of all cells have in one range of namespaces, without the default namespace,
 * which each has for itself. The brokers are asked at the same time.
 *
 * @param failures for each cell that has not told its copies, the reason
 * @param next where the next range begins; null after the last
 */
record Survey(Map<UUID, List<Copy>> copies, Map<String, String> failures, UUID next) {
  /** PostgreSQL's order. That of {@link UUID} is signed. */
  private static final Comparator<UUID> ORDER = Comparator.comparing(UUID::toString);

  /** The range that begins at {@code from}, and ends before any cell has more than so many rows. */
  static Survey ofPage(TransactionRunner transactions, Set<String> skipped, UUID from, int rows) {
    var pages = new ConcurrentHashMap<String, List<Copy>>();
    var failures = new ConcurrentSkipListMap<String, String>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var cell : transactions.list("cells/all", Cell.class)) {
        // Stands until the cell has responded, whatever ends its call.
        failures.put(cell.slug(), "cell %s: it has not listed its tenants".formatted(cell.slug()));
        if (transactions.read(tx -> tx.holds("rehearsal/is_out_of_reach", cell.slug()))) {
          failures.put(cell.slug(), Rehearsal.refusal(cell.slug()).getMessage());
        } else if (!skipped.contains(cell.slug())) {
          threads.execute(() -> {
            try (var calls = new MoveCalls(cell, from, 0, 0)) {
              pages.put(cell.slug(), calls.copies(rows + 1));
              failures.remove(cell.slug());
            } catch (IOException e) {
              failures.put(cell.slug(), e.getMessage());
            }
          });
        }
      }
    }
    return merged(List.copyOf(pages.values()), failures, rows);
  }

  private static Survey merged(List<List<Copy>> pages, Map<String, String> failures, int rows) {
    var next =
        pages.stream()
            .filter(page -> page.size() > rows)
            .map(page -> page.getLast().namespace())
            .min(ORDER);
    var copies = new TreeMap<UUID, List<Copy>>(ORDER);
    for (var page : pages) {
      page.forEach(
          copy -> copies.computeIfAbsent(copy.namespace(), _ -> new ArrayList<>()).add(copy));
    }
    copies.remove(Clusters.DEFAULT_NAMESPACE);
    return new Survey(
        next.isPresent() ? copies.headMap(next.get()) : copies, failures, next.orElse(null));
  }
}
