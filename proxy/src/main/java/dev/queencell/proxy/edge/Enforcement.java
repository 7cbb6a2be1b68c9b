package dev.queencell.proxy.edge;

import dev.queencell.proxy.directory.StateAwayException;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether soft limits refuse or are only noted. The operator's word in the tenant state goes before
 * this proxy's own setting, takes effect at once, and holds while the tenant state is away.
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

  /** Asks for the operator's word. If the tenant state is away, the present mode stays. */
  void read(Supplier<Optional<Boolean>> setting) {
    try {
      decided(setting.get());
      isReadMissed = false;
    } catch (StateAwayException e) {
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

  /** What the tenant state says; nothing leaves it to the setting. */
  public void decided(Optional<Boolean> enforce) {
    boolean wanted = enforce.orElse(configured);
    if (wanted != on) {
      on = wanted;
      LOG.info("limits are {} from now on", wanted ? "enforced" : "in shadow mode");
    }
  }
}
