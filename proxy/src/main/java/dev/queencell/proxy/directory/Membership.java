package dev.queencell.proxy.directory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How this proxy introduces itself to the tenant-state service, which counts the proxies that poll
 * its change feed.
 *
 * <p>Each process has an id of its own, so that two copies of one disk count as two. The id is kept
 * in the spool folder for the next process, which names it until it is counted itself: a proxy that
 * was killed and restarted counts once.
 *
 * <p>Used by one thread at a time.
 */
public final class Membership {
  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

  final UUID id = UUID.randomUUID();
  private final Path file;
  private final String introduction;
  private final String replacement;
  private boolean isCounted;

  /** Takes the settings that all proxies must agree on. */
  public Membership(Path folder, boolean enforce, String targets) {
    file = folder.resolve("follower");
    introduction = "&follower=%s&enforce=%b&targets=%s".formatted(id, enforce, targets);
    replacement = replacement(file);
  }

  /** The parameters of a poll by a proxy that knows of so many proxies. */
  String query(int proxies) {
    return introduction + "&proxies=" + proxies + (isCounted ? "" : replacement);
  }

  /** The service has responded to a poll with the number of proxies. */
  void counted() {
    if (!isCounted) {
      isCounted = true;
      try {
        Files.writeString(file, id.toString());
      } catch (IOException e) {
        LOG.warn(
            "can't write {}; after a crash this proxy briefly counts twice: {}",
            file,
            e.toString());
      }
    }
  }

  private static String replacement(Path file) {
    try {
      return "&replaces=" + UUID.fromString(Files.readString(file));
    } catch (IOException | IllegalArgumentException e) {
      // A first start; or the former process is counted until its silence ends that.
      return "";
    }
  }
}
