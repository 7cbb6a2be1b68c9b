package dev.queencell.broker.spool;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The pushes, spooled to disk during an outage, of tenants whose replay into the database is slow
 * or failing. They are set aside in one directory per tenant under {@code deferred/}, so that they
 * don't block other tenants. They are older than that tenant's records in the shared spool files.
 * Only the replay thread modifies them; any thread may read.
 */
final class DeferredRecords implements AutoCloseable {
  private static final int PARTITION_BUCKETS = 1 << 10;

  private final Path root;
  private final int recordsPerFile;
  private final FailedRecords failed;
  private final Map<UUID, SpoolDirectory> directories = new ConcurrentHashMap<>();
  private final Set<UUID> failing = ConcurrentHashMap.newKeySet();

  DeferredRecords(SpoolConfig config, FailedRecords failed) throws IOException {
    this.root = config.directory().resolve("deferred");
    this.recordsPerFile = config.recordsPerFile();
    this.failed = failed;
    Permissions.makeDirectories(root);
    try (var all = Files.newDirectoryStream(root, "????????-????-????-????-????????????")) {
      for (var path : all) {
        var tenant = UUID.fromString(path.getFileName().toString());
        directories.put(tenant, open(tenant));
      }
    }
  }

  private SpoolDirectory open(UUID tenant) throws IOException {
    var path = root.resolve(tenant.toString());
    Permissions.makeDirectories(path);
    Permissions.force(root);
    return new SpoolDirectory(path, recordsPerFile, PARTITION_BUCKETS, failed);
  }

  /** A tenant's directory; null unless the tenant is deferred. */
  SpoolDirectory of(UUID tenant) {
    return directories.get(tenant);
  }

  /** Appends records to a tenant's directory; durable on return. */
  void append(UUID tenant, List<byte[]> bodies) throws IOException {
    if (of(tenant) == null) {
      directories.put(tenant, open(tenant));
    }
    var directory = of(tenant);
    var records = bodies.stream().map(SpoolRecord::withHeader).toList();
    if (!directory.append(records)) {
      throw new IOException("can't write to " + root);
    }
    directory.bytes.addAndGet(SpoolRecord.bytesOf(records));
    directory.pending.add(SpoolRecord.bucketsOf(bodies));
  }

  /** Removes the directory of a tenant that has caught up. */
  void remove(UUID tenant) throws IOException {
    failing.remove(tenant);
    directories.remove(tenant).delete();
  }

  void setFailing(UUID tenant, boolean isFailing) {
    if (isFailing) {
      failing.add(tenant);
    } else {
      failing.remove(tenant);
    }
  }

  /** Whether the last attempt to store a deferred tenant's records has failed. */
  boolean isFailing(UUID tenant) {
    return failing.contains(tenant);
  }

  Set<UUID> tenants() {
    return directories.keySet();
  }

  Map<UUID, Long> recordsByTenant() {
    var records = new TreeMap<UUID, Long>();
    directories.forEach((tenant, directory) -> records.put(tenant, directory.pending.records()));
    return records;
  }

  long bytes() {
    return directories.values().stream().mapToLong(directory -> directory.bytes.get()).sum();
  }

  @Override
  public void close() throws IOException {
    for (var directory : directories.values()) {
      directory.close();
    }
  }
}
