package dev.queencell.proxy.edge;

import dev.queencell.proxy.directory.StateUnavailableException;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The switch between enforcing the plans' soft limits (such as rates; size limits and quotas always
 * apply) and shadow mode, in which an exceeded limit is only logged. The operator's setting in the
 * tenant-state service overrides this proxy's configuration, takes effect at once, and is kept
 * while that service is unavailable.
 *
 * <p>Thread-safe.
 */
public final class Enforcement {
  private static final Logger LOG = LoggerFactory.getLogger(Enforcement.class);

  private final boolean configured;
  private volatile boolean on;
  private volatile boolean isReadMissed;

  public Enforcement(boolean configured) {
    this.configured = configured;
    this.on = configured;
  }

  public boolean isOn() {
    return on;
  }

  /** Reads the operator's setting. If the tenant state is unavailable, the present mode stays. */
  void read(Supplier<Optional<Boolean>> setting) {
    try {
      decided(setting.get());
      isReadMissed = false;
    } catch (StateUnavailableException e) {
      isReadMissed = true;
      LOG.warn("can't read the cell's settings: {}", e.getMessage());
    }
  }

  /** Repeats a read that failed: the change feed announces each change only once. */
  void repeatMissedRead(Supplier<Optional<Boolean>> setting) {
    if (isReadMissed) {
      read(setting);
    }
  }

  /** Applies the tenant state's setting; without one, this proxy's configuration applies. */
  public void decided(Optional<Boolean> enforce) {
    boolean wanted = enforce.orElse(configured);
    if (wanted != on) {
      on = wanted;
      LOG.info("limits are {} from now on", wanted ? "enforced" : "in shadow mode");
    }
  }
}
