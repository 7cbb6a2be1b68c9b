package dev.queencell.client.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import dev.queencell.client.JobQuery;
import dev.queencell.client.JobState;
import dev.queencell.client.KvOperation;
import dev.queencell.client.Message;
import dev.queencell.client.NewMessage;
import dev.queencell.client.PushStatus;
import dev.queencell.client.QueenClient;
import dev.queencell.client.QueueOptions;
import dev.queencell.client.Receipt;
import dev.queencell.client.SendException;
import dev.queencell.client.junit.TestTenant;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests that a job is sent if and only if its transaction commits, with and without the outbox. */
@Timeout(120)
@ParameterizedClass(name = "outbox: {0}")
@ValueSource(booleans = {true, false})
class TransactionalSendsIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  static class Listeners {
    volatile Consumer<Message<String>> billing;

    @Transactional
    @QueenListener(queue = "bills", group = "billing")
    void bill(Message<String> job) {
      billing.accept(job);
    }

    void billBy(Consumer<Message<String>> work) {
      billing = work;
    }
  }

  @Parameter boolean hasOutbox;

  private Application shop;
  private QueenTemplate queen;

  @BeforeEach
  void start() {
    DATABASE.execute(
        "DROP TABLE IF EXISTS queen_outbox, charges",
        "CREATE TABLE charges (bill text UNIQUE DEFERRABLE INITIALLY DEFERRED)");
    shop = new Application(DATABASE, TestTenant.fresh());
    shop.properties.put("queen.outbox-enabled", hasOutbox);
    shop.cell.configure("bills", QueueOptions.UNCHANGED.retryDelayMs(0));
    queen = shop.start(Listeners.class).queen();
  }

  @AfterEach
  void stop() {
    shop.close();
  }

  private void charge(String bill) {
    new JdbcTemplate(shop.pool).update("INSERT INTO charges VALUES (?)", bill);
  }

  private Receipt bill(Consumer<Message<String>> listener) {
    shop.context.getBean(Listeners.class).billBy(listener);
    return queen.send("bills", "bill");
  }

  private void awaitFinished(Receipt bill) {
    var query = JobQuery.of("bills", bill.transactionId());
    Await.value(
        "the job is finished", () -> shop.cell.job(query).state(), JobState.State.FINISHED::equals);
  }

  @Test
  void aJobIsSentAtTheCommitUnderTheIdOfItsReceipt() {
    var receipt =
        shop.transaction(PROPAGATION_REQUIRED)
            .execute(_ -> {
              var deferred = queen.send("orders", "first");
              queen.sendAll(List.of(NewMessage.of("orders", "second")));
              queen.send(NewMessage.of("orders", "third"), Duration.ofMinutes(1));
              shop.context.getBean(QueenClient.class).send("orders", "at once");
              assertEquals(List.of("at once"), shop.relayed("orders"));
              return deferred;
            });
    assertEquals(PushStatus.DEFERRED, receipt.status());
    assertEquals(List.of("first", "second", "third"), shop.relayed("orders"));
    var again = NewMessage.of("orders", "first").transactionId(receipt.transactionId());
    assertEquals(PushStatus.DUPLICATE, queen.send(again).status());
  }

  @Test
  void aRollbackAndAFailedCommitSendNothing() {
    shop.inTransaction(transaction -> {
      queen.send("orders", "rolled back");
      transaction.setRollbackOnly();
    });
    assertThrows(
        RuntimeException.class,
        () ->
            shop.inTransaction(_ -> {
              queen.send("orders", "refused");
              charge("twice");
              charge("twice");
            }));
    assertEquals(List.of(), shop.relayed("orders"));
  }

  @Test
  void aNewTransactionInsideAnotherDecidesForItself() {
    for (boolean innerCommits : List.of(true, false)) {
      shop.inTransaction(outer -> {
        queen.send("orders", "before");
        shop.transaction(PROPAGATION_REQUIRES_NEW)
            .executeWithoutResult(inner -> {
              queen.send("orders", "inner");
              (innerCommits ? outer : inner).setRollbackOnly();
            });
        queen.send("orders", "after");
      });
      assertEquals(
          innerCommits ? List.of("inner") : List.of("before", "after"), shop.relayed("orders"));
    }
  }

  @Test
  void aSavepointsRollbackTakesBackOnlyItsOwnSends() {
    var nested = shop.transaction(PROPAGATION_NESTED);
    shop.inTransaction(_ -> {
      for (var text : List.of("undone first", "kept", "undone later")) {
        nested.executeWithoutResult(savepoint -> {
          queen.send("orders", text);
          if (text.startsWith("undone")) {
            savepoint.setRollbackOnly();
          }
        });
      }
      queen.send("orders", "last");
    });
    assertEquals(List.of("kept", "last"), shop.relayed("orders"));
  }

  @Test
  void aTransactionOfAnotherDatabaseSendsAtItsCommit() {
    var other = new TransactionTemplate(new JdbcTransactionManager(DATABASE.dataSource()));
    for (boolean commits : List.of(false, true)) {
      Consumer<TransactionStatus> work =
          transaction -> {
            new JdbcTemplate(shop.pool).execute("SELECT 1");
            queen.send("orders", "commits: " + commits);
            if (!commits) {
              transaction.setRollbackOnly();
            }
          };
      other.executeWithoutResult(work);
      shop.inTransaction(outer -> {
        other.executeWithoutResult(work);
        if (commits) {
          outer.setRollbackOnly();
        }
      });
    }
    assertEquals(List.of("commits: true", "commits: true"), shop.relayed("orders"));
  }

  @Test
  void aCallbackOfAnotherDatabasesTransactionDoesNotCommitTheOuterOne() {
    var other = new TransactionTemplate(new JdbcTransactionManager(DATABASE.dataSource()));
    var database = new JdbcTemplate(shop.pool);
    shop.inTransaction(_ -> {
      var began = database.queryForObject("SELECT now()", String.class);
      other.executeWithoutResult(_ -> shop.afterCommit(() -> queen.send("orders", "late")));
      assertEquals(began, database.queryForObject("SELECT now()", String.class));
    });
    assertEquals(List.of("late"), shop.relayed("orders"));
  }

  @Test
  void aReadOnlyTransactionSendsAtOnce() {
    var reading = shop.transaction(PROPAGATION_REQUIRED);
    reading.setReadOnly(true);
    assertEquals(PushStatus.QUEUED, reading.execute(_ -> queen.send("orders", "read")).status());
  }

  @Test
  void aNameThatNoCellTakesFailsInsideTheTransaction() {
    shop.inTransaction(_ -> {
      var batch =
          List.of(NewMessage.of("orders", "good"), NewMessage.of("orders", "").partition("\t"));
      assertThrows(IllegalArgumentException.class, () -> queen.sendAll(batch));
    });
    assertEquals(List.of(), shop.relayed("orders"));
  }

  @Test
  void noSendOfAnAfterCommitCallbackIsDropped() {
    List<Consumer<Runnable>> callbacks =
        List.of(shop::afterCommit, TransactionalSendsIT::afterCommit);
    Runnable send = () -> queen.send("orders", "late");
    List<Runnable> sends =
        List.of(
            send,
            () -> shop.inTransaction(_ -> send.run()),
            () -> shop.transaction(PROPAGATION_REQUIRES_NEW).executeWithoutResult(_ -> send.run()));
    for (var callback : callbacks) {
      for (var late : sends) {
        shop.inTransaction(_ -> callback.accept(late));
        assertEquals(List.of("late"), shop.relayed("orders"));
        shop.inTransaction(_ -> {
          queen.send("mails", "in time");
          callback.accept(late);
        });
        assertEquals(List.of("in time"), shop.relayed("mails"));
        assertEquals(List.of("late"), shop.relayed("orders"));
      }
    }
  }

  private static void afterCommit(Runnable work) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            work.run();
          }
        });
  }

  @Test
  void aRefusalAfterTheCommitLosesNoMessage() {
    shop.pausePushes("orders", true);
    Consumer<TransactionStatus> work =
        _ -> {
          charge("bill");
          List.of("mails", "orders", "mails").forEach(queue -> queen.send(queue, "job"));
        };
    List<NewMessage> unsent = List.of();
    if (hasOutbox) {
      shop.inTransaction(work);
    } else {
      var failure = assertThrows(SendException.class, () -> shop.inTransaction(work));
      assertTrue(failure.getMessage().contains("transaction has committed"), failure::toString);
      unsent = failure.unsent();
      assertEquals(List.of("orders", "mails"), unsent.stream().map(NewMessage::queue).toList());
    }
    shop.pausePushes("orders", false);
    queen.sendAll(unsent);
    assertEquals(List.of("bill"), DATABASE.rows("TABLE charges"));
    assertEquals(List.of("job"), shop.relayed("orders"));
    assertEquals(List.of("job", "job"), shop.relayed("mails"));
  }

  @Test
  void aListenerWhoseCommitFailsRunsAgainAndShipsOnce() {
    awaitFinished(
        bill(job -> {
          charge("bill");
          if (job.attempt() == 1) {
            charge("bill");
          }
          job.complete(NewMessage.of("shipments", "attempt " + job.attempt()));
        }));
    assertEquals(List.of("bill"), DATABASE.rows("TABLE charges"));
    assertEquals(List.of("attempt 2"), shop.relayed("shipments"));
  }

  @Test
  void aPausedQueueOfFollowUpsRepeatsNoCharge() throws InterruptedException {
    shop.pausePushes("shipments", true);
    var ended = new CountDownLatch(1);
    var receipt =
        bill(job -> {
          charge("attempt " + job.attempt());
          job.complete(NewMessage.of("shipments", "parcel"));
          shop.afterCommit(ended::countDown);
        });
    ended.await();
    shop.pausePushes("shipments", false);
    awaitFinished(receipt);
    assertEquals(List.of("parcel"), shop.relayed("shipments"));
    assertEquals(List.of("attempt 1"), DATABASE.rows("TABLE charges"));
  }

  @Test
  void completeInATransactionTakesNoKeyValueOperationAndNoSecondCall() {
    var write = KvOperation.delete("bills", "open");
    awaitFinished(
        bill(job -> {
          assertThrows(IllegalStateException.class, () -> job.complete(List.of(), write));
          job.complete(NewMessage.of("shipments", "parcel"));
          assertThrows(IllegalStateException.class, job::complete);
        }));
    assertEquals(List.of("parcel"), shop.relayed("shipments"));
  }
}
