package dev.queencell.loader.app;

import dev.queencell.client.QueenClient;
import dev.queencell.loader.account.DeliveryTracker;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.Skew;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.Invocation;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.PacedLoad;
import dev.queencell.loader.run.RunFrame;
import dev.queencell.loader.run.RunOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The load mode {@code app}, which simulates an order application. Orders are pushed on a fixed
 * schedule to unevenly loaded partitions. Each consumer group is verified separately, and must
 * finish every order, as completed or as a dead letter, with no unexplained duplicate. An invoice
 * must reach its reader once the transaction that pushed it has committed.
 */
public final class AppMode {
  public static final OptionSet OPTIONS = AppOptions.SET;

  private final RunFrame frame;
  private final Options options;
  private final Failures failures;

  private AppMode(RunFrame frame) {
    this.frame = frame;
    options = frame.options;
    failures =
        new Failures(options.get(AppOptions.POISON_SHARE), options.get(AppOptions.FAIL_SHARE));
  }

  /** Runs the mode; returns the exit code. */
  public static int run(Invocation invocation) throws InterruptedException {
    return RunFrame.run(invocation, frame -> new AppMode(frame).run());
  }

  private int run() throws IOException, InterruptedException {
    int consumers = (3 + options.get(AppOptions.AUDITS)) * options.get(AppOptions.CONSUMERS);
    var client = frame.openBroker(options.get(RunOptions.MAX_INFLIGHT) + consumers);
    var members = members(client);
    int retryLimit = options.get(AppOptions.RETRY_LIMIT);
    var queueOptions =
        RunFrame.queueOptions(options).retryLimit(retryLimit).retryDelayMs(0).deadLetterQueue(true);
    client.configure(members.getFirst().queue(), queueOptions);
    client.configure(members.getLast().queue(), queueOptions);
    int partitions = options.get(RunOptions.PARTITIONS);
    // All but the last read the orders.
    var tracker =
        new DeliveryTracker(members.size(), partitions, true, members.size() - 1, _ -> true);
    var bench = new Bench(options, members, tracker);
    var aim = new Skew(partitions, options.get(AppOptions.SKEW));
    var load = PacedLoad.of(bench, options.get(AppOptions.RATE), aim);
    // Everything that was accepted has to be done by every group, or be a dead letter.
    frame.load(load, consumers(bench), tracker::uncompleted, () -> tracker.uncompleted() == 0);
    printGroups(members);
    return frame.conclude(true);
  }

  /** Billing, shipping, audits, and last the reader of the invoices. */
  private List<Member> members(QueenClient client) {
    var queue = options.get(AppOptions.QUEUE);
    var members = new ArrayList<Member>();
    members.add(new Member(AppConsumer.BILLING, "billing", client, queue, "billing"));
    members.add(new Member(AppConsumer.SHIPPING, "shipping", client, queue, "shipping"));
    for (int i = 1; i <= options.get(AppOptions.AUDITS); i++) {
      members.add(new Member(members.size(), "audit-" + i, client, queue, "audit-" + i));
    }
    members.add(new Member(members.size(), "invoices", client, queue + "-invoices", "ledger"));
    return List.copyOf(members);
  }

  private List<AppConsumer> consumers(Bench bench) {
    var consumers = new ArrayList<AppConsumer>();

    for (int i = 0; i < options.get(AppOptions.CONSUMERS); i++) {
      bench.members.forEach(member -> consumers.add(new AppConsumer(bench, member, failures)));
    }
    return consumers;
  }

  private void printGroups(List<Member> members) {
    var console = frame.console;
    for (var member : members) {
      console.line(
          "tenant %d is group %s of %s".formatted(member.index(), member.group(), member.queue()));
    }
    console.line(
        "dead letters %d, of which %d would have succeeded on the next attempt"
            .formatted(failures.deadLetters(), failures.deadBeforeTheirTime()));
  }
}
