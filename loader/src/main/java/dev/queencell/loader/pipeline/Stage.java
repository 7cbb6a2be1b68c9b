package dev.queencell.loader.pipeline;

import dev.queencell.client.QueenClient;
import dev.queencell.loader.account.StageAccount;
import dev.queencell.loader.run.Member;
import java.nio.file.Path;

/**
 * A stage of the simulated hotel pipeline: one consumer group that reads one queue.
 *
 * @param flow 0 for availabilities, 1 for prices
 * @param next the queue that the stage pushes to; null for a final stage
 */
record Stage(int flow, String queue, String group, String next, StageAccount account) {
  String name() {
    return queue + "_" + group;
  }

  boolean isFinal() {
    return next == null;
  }

  /** Whether the stage's deliveries are the run's count of events that came through. */
  boolean counts() {
    return group.endsWith("-1");
  }

  Member member(QueenClient client) {
    return new Member(flow, name(), client, queue, group, "prop-", client);
  }

  /** Every delivery in the order of its arrival, a line each: {@code PROPERTY SEQUENCE}. */
  Path log(Path directory) {
    return directory.resolve(name() + ".log");
  }

  /** Accounts for a line of the log. */
  void replay(String line) {
    int space = line.indexOf(' ');
    long property = Long.parseLong(line, 0, Math.max(0, space), 10);
    long sequence = Long.parseLong(line, space + 1, line.length(), 10);
    if (!account.accepts(property, sequence)) {
      throw new IllegalArgumentException("out of range");
    }
    account.deliver((int) property, sequence);
  }
}
