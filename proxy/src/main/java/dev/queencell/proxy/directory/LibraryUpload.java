package dev.queencell.proxy.directory;

import dev.queencell.console.Libraries;
import dev.queencell.platform.Housekeeping;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores this build's client libraries in the tenant state, once after each start, so that later
 * builds can {@linkplain KeptLibraries serve them}. There every backup has them, and every proxy
 * finds them. Of several builds with one version number, the last one's files stay.
 */
public final class LibraryUpload implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LibraryUpload.class);

  /** After the clients that have waited for this start. */
  private static final long FIRST_MS = 1_000;

  private static final long RETRY_MS = 10_000;

  private final StateClient service;
  private final Housekeeping attempts = new Housekeeping("library-upload");

  public LibraryUpload(StateClient service) {
    this.service = service;
    attempts.every("keep the libraries", FIRST_MS, RETRY_MS, this::attempt);
  }

  @Override
  public void close() {
    attempts.close();
  }

  private void attempt() {
    try {
      Libraries.forEachOwnFile(this::put);
      close();
    } catch (StateUnavailableException e) {
      LOG.debug("can't keep the libraries, will retry: {}", e.getMessage());
    }
  }

  private void put(String name, byte[] content) {
    var path = KeptLibraries.PATH + "/" + name;
    service.carry("PUT", path, List.of(), content, StateClient.PATIENT_MS).accepted();
  }
}
