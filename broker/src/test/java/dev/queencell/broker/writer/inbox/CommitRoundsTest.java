package dev.queencell.broker.writer.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.share.Payer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests how many request bodies one commit takes from the inbox. */
class CommitRoundsTest {
  private static final long MIB = 1 << 20;
  private static final UUID TENANT = UUID.randomUUID();

  private final SkippingHost host = new SkippingHost();
  private Inbox inbox = new Inbox(host, new CommandMeters(), _ -> true, true);

  @Test
  void aLoneTenantsCommitTakesFourMebibytes() throws InterruptedException {
    inbox.put(command(Payer.BROKER_ITSELF, 0));
    assertEquals(4 * MIB, firstCommitOf(MIB / 4));
    assertEquals(5 * MIB, firstCommitOf(5 * MIB));
  }

  @Test
  void withoutAJournalThreadItTakesOne() throws InterruptedException {
    inbox = new Inbox(host, new CommandMeters(), _ -> true, false);
    assertEquals(MIB, firstCommitOf(MIB / 4));
  }

  @Test
  void aCommandOfAnotherTenantShrinksTheNextCommitAndThoseOfTenSeconds()
      throws InterruptedException {
    for (int i = 0; i < 8; i++) {
      inbox.put(command(TENANT, MIB));
    }
    inbox.put(command(UUID.randomUUID(), 0));
    assertEquals(MIB, firstCommitOf(MIB));
    host.skip(Duration.ofSeconds(5));
    assertEquals(MIB, firstCommitOf(MIB));
    host.skip(Duration.ofSeconds(5));
    assertEquals(4 * MIB, firstCommitOf(MIB));
  }

  /** Floods the inbox with bodies of a size, empties it, and returns the first commit's bytes. */
  private long firstCommitOf(long bodyBytes) throws InterruptedException {
    for (int i = 0; i < 100; i++) {
      inbox.put(command(TENANT, bodyBytes));
    }
    long first = nextCommit();
    while (!inbox.isEmpty()) {
      nextCommit();
    }
    return first;
  }

  private long nextCommit() throws InterruptedException {
    var taken = new ArrayList<Command>();
    inbox.gather(taken, 0, 4_096, 8 * MIB);
    return taken.stream().mapToLong(command -> command.bytes).sum();
  }

  private static Command command(UUID tenant, long bodyBytes) {
    Command command =
        new Command(tenant, CommandKind.PUSH) {
          @Override
          public void respond() {}

          @Override
          public void refuse(EngineUnavailableException why) {}
        };
    command.bytes = bodyBytes;
    return command;
  }
}
