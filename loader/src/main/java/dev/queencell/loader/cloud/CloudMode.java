package dev.queencell.loader.cloud;

import dev.queencell.loader.account.Ledger;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.RoundOfProducers;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.Consumer;
import dev.queencell.loader.run.Invocation;
import dev.queencell.loader.run.PacedLoad;
import dev.queencell.loader.run.RunFrame;
import dev.queencell.loader.run.RunOptions;
import dev.queencell.loader.run.SendLoad;
import dev.queencell.loader.run.SetupException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The mode {@code cloud}, from its options to its record and exit code. */
public final class CloudMode {
  /** The mode's options. */
  public static final OptionSet OPTIONS = CloudOptions.SET;

  private CloudMode() {}

  /** Runs the mode; returns the exit code. */
  public static int run(Invocation invocation) throws InterruptedException {
    return RunFrame.run(invocation, CloudMode::run);
  }

  private static int run(RunFrame frame) throws SetupException, IOException, InterruptedException {
    var options = frame.options();
    var setup = new Setup(frame);
    var tenants = setup.tenants();
    setup.check(tenants.size());
    try (var transport = setup.open(tenants.size())) {
      var members = setup.members(tenants, transport);
      setup.configure(members);
      boolean verify = options.get(RunOptions.VERIFY);
      var ledger = new Ledger(members.size(), options.get(CloudOptions.PARTITIONS), verify);
      var bench = Bench.of(options, members, ledger);
      return frame.conclude(
          frame.run(bench, load(bench, options), consumers(bench, options)), verify);
    }
  }

  private static PacedLoad load(Bench bench, Options options) {
    // How many tenants produce: the fraction, rounded up.
    int active =
        (int) Math.ceil(bench.members().size() * options.get(CloudOptions.ACTIVE_FRACTION));
    double perTenant = options.get(CloudOptions.PER_TENANT_RATE);
    double total = options.get(CloudOptions.RATE);
    var aim =
        new RoundOfProducers(
            active, options.get(CloudOptions.PRODUCERS), options.get(CloudOptions.PARTITIONS));
    var schedule = PacedLoad.schedule(bench, options, perTenant > 0 ? perTenant * active : total);
    return SendLoad.ifAsked(bench, options, schedule, aim);
  }

  private static List<Consumer> consumers(Bench bench, Options options) {
    var consumers = new ArrayList<Consumer>();
    for (int i = 0; i < options.get(CloudOptions.CONSUMERS); i++) {
      for (var member : bench.members()) {
        consumers.add(new Consumer(bench, member));
      }
    }
    return consumers;
  }
}
