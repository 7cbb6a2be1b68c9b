package dev.queencell.endtoend;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;

/**
 * One cell for all tests of this JVM that only kill and restart its processes. Each test provisions
 * tenants of its own, and finds every process running, whatever the test before it has left.
 */
final class SharedCell implements BeforeEachCallback, AfterEachCallback {
  private final Map<String, String> proxySettings;
  private CellProcesses cell;

  /** The proxy is restarted for a test that needs other settings than it has. */
  SharedCell(Map<String, String> proxySettings) {
    this.proxySettings = proxySettings;
  }

  CellProcesses get() {
    return cell;
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    var store = context.getRoot().getStore(Namespace.create(SharedCell.class));
    cell = store.computeIfAbsent("cell", _ -> start(), CellProcesses.class);
    cell.revive(proxySettings);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    if (cell != null) {
      cell.interruptLoads();
    }
  }

  private CellProcesses start() {
    try {
      var folder = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "shared-cell-");
      return new CellProcesses(folder, proxySettings);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
