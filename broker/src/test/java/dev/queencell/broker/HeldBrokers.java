package dev.queencell.broker;

import dev.queencell.broker.storage.journal.CommitHold;
import dev.queencell.platform.Settings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.StringJoiner;

/**
 * A program that runs one broker for each database in {@code DATABASES}, so that one SIGKILL hits
 * several commits. {@link CommitHold} stops the commits at a chosen point. Prints the brokers'
 * ports.
 */
public final class HeldBrokers {
  public static final String PORTS = "ports ";

  private HeldBrokers() {}

  @SuppressWarnings("SystemOut")
  public static void main(String[] holds) throws InterruptedException {
    var hold = new CommitHold(Path.of(holds[0]));
    var brokers = new ArrayList<BrokerMain>();
    for (var database : System.getenv("DATABASES").split(",", -1)) {
      var settings = new HashMap<>(System.getenv());
      settings.put("PG_DB", database);
      settings.put("FILE_BUFFER_DIR", System.getenv("FILE_BUFFER_DIR") + "/" + database);
      brokers.add(BrokerMain.start(BrokerConfig.read(new Settings(settings), hold)));
    }
    var ports = new StringJoiner(",", PORTS, "");
    for (var broker : brokers) {
      broker.awaitReady();
      ports.add(Integer.toString(broker.port()));
    }
    System.out.println(ports);
  }
}
