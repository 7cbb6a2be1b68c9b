package dev.queencell.proxy.directory;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import dev.queencell.console.LibraryArchive;
import dev.queencell.platform.HttpProblem;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * Reads the client libraries of other versions from the tenant-state service, where each proxy's
 * {@link LibraryUpload} has stored its own. Anyone may download them, so the list of names is
 * cached, and all downloads of a file share one copy. Thread-safe.
 */
public final class KeptLibraries implements LibraryArchive {
  static final String PATH = "/api/edge/libraries";

  private static final Duration LIST_AGE_MAX = Duration.ofSeconds(10);

  private final StateClient service;
  private final LoadingCache<String, List<String>> list;

  /** The archive's size bounds it, and the collector empties it when the heap is needed. */
  private final LoadingCache<String, byte[]> files;

  public KeptLibraries(StateClient service) {
    this.service = service;
    list =
        Caffeine.newBuilder()
            .expireAfterWrite(LIST_AGE_MAX)
            .build(path ->
                get(path).json().path("names").valueStream().map(JsonNode::asString).toList());
    files = Caffeine.newBuilder().softValues().build(name -> get(PATH + "/" + name).body());
  }

  @Override
  public List<String> names() {
    return cached(list, PATH);
  }

  @Override
  public byte[] read(String name) {
    return cached(files, name);
  }

  /** Never 404 for an outage, because Maven remembers that a file is missing. */
  private static <T> T cached(LoadingCache<String, T> cache, String key) {
    try {
      return cache.get(key);
    } catch (StateUnavailableException e) {
      throw new HttpProblem(
          503, "earlier versions of the libraries are unavailable", "unavailable");
    }
  }

  private StateClient.Response get(String path) {
    // Requests for one key wait for each other, so none may wait for an absent service.
    if (service.outageNanos() > 0) {
      throw new StateUnavailableException("the tenant-state service is unavailable", null);
    }
    return service.carry("GET", path, List.of(), new byte[0], StateClient.PATIENT_MS).accepted();
  }
}
