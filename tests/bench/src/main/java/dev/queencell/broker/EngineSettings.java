package dev.queencell.broker;

import dev.queencell.broker.storage.journal.CommitWatch;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.platform.Settings;
import java.util.Map;

/** Reads the settings of the message engine as a starting broker does. */
public final class EngineSettings {
  private EngineSettings() {}

  /**
   * The engine's settings in an environment, with the system's clock and threads.
   *
   * @throws IllegalStateException naming every setting that can't be used
   */
  public static EngineConfig read(Map<String, String> environment, CommitWatch watch) {
    return BrokerConfig.read(new Settings(environment), watch).engine();
  }
}
