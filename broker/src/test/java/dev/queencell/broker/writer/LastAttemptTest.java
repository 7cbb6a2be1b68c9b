package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.SimulatedQueue.item;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.Received;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a job that has failed is delivered alone, at the latest for its last attempt. */
class LastAttemptTest extends PagingFixture {
  private static final String OTHER_CUSTOMER = "other";

  private final List<String> completed = new ArrayList<>();

  @ParameterizedTest
  @CsvSource({"shared,3,true", "ordered,3,true", "shared,1,false", "ordered,2,false"})
  void aWorkerThatFailsACustomersJobsTogetherLosesOnlyTheBadOne(
      String delivery, int retryLimit, boolean deadLetters) {
    queue.configure(
        "'retryDelay':0,'delivery':'%s','retryLimit':%d,'deadLetterQueue':%b,'dlqAfterMaxRetries':%3$b"
            .formatted(delivery, retryLimit, deadLetters));
    queue.pushTo("ann", 0, "a", "b", "bad", "c");

    var sizes = new ArrayList<Integer>();
    for (int turn = 0; turn < 20; turn++) {
      queue.pushTo("customer-" + turn, 0, OTHER_CUSTOMER);
      sizes.add(work(queue.pop(100)));
      if (turn == retryLimit - 1) {
        simulation.kill();
      }
    }

    sizes.removeIf(size -> size == 0);
    assertEquals(List.of(4, 1, 1, 1, 1), sizes.subList(retryLimit - 1, sizes.size()));
    assertEquals(List.of("a", "b", "c"), completed);
    assertEquals(deadLetters ? 1 : 0, simulation.storage.deadLetters().size());
    assertEquals(0, queue.view().pending());
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered"})
  void aWorkerThatReportsSeveralPopsInOneRequestLosesOnlyTheBadJob(String delivery) {
    queue.configure("'retryDelay':0,'delivery':'%s','retryLimit':3".formatted(delivery));
    queue.pushTo("ann", 0, "a", "b", "bad", "c");

    for (int turn = 0; turn < 20; turn++) {
      var jobs = new ArrayList<>(queue.pop(100));
      queue.pushTo("customer-" + turn, 0, OTHER_CUSTOMER);
      jobs.addAll(queue.startOn("customer-" + turn, 0).join());
      work(jobs);
    }

    assertEquals(List.of("a", "b", "c"), completed.stream().sorted().toList());
    assertEquals(1, simulation.storage.deadLetters().size());
    assertEquals(0, queue.view().pending());
  }

  /** Another partition's job is completed in the same request. */
  @ParameterizedTest
  @CsvSource({
    "shared,  FAILED FAILED,           false, 1",
    "shared,  FAILED FAILED,           true,  2",
    "shared,  FAILED FAILED COMPLETED, false, 2",
    "shared,  FAILED GIVE_BACK,        false, 2",
    "ordered, FAILED RETRY,            false, 1",
    "ordered, FAILED RETRY,            true,  2",
    "ordered, COMPLETED FAILED RETRY,  false, 2"
  })
  void onlyARequestThatFailsSeveralJobsOfAPartitionAndCompletesNoneSinglesThemOut(
      String delivery, String statuses, boolean retriesPerMessage, int nextPopSize) {
    queue.configure("'retryDelay':0,'delivery':'%s','retryLimit':1".formatted(delivery));
    queue.pushTo("ann", 0, statuses.split(" "));
    queue.pushTo("bob", 0, "COMPLETED", "GIVE_BACK");

    var items = new ArrayList<AckItem>();
    var jobs = queue.pop(100);
    for (var job : jobs.subList(0, jobs.size() - 1)) {
      var item = item(job, AckStatus.valueOf(job.payload().text()));
      items.add(
          new AckItem(
              item.transactionId(),
              item.partitionId(),
              item.status(),
              item.leaseId(),
              null,
              retriesPerMessage,
              item.offset(),
              -1,
              null));
    }
    queue.ackItems(items);
    assertEquals(nextPopSize, queue.pop(100).size());
  }

  /** Reports the jobs in one request, and returns how many of them are ann's. */
  private int work(List<Received> jobs) {
    var ofAnn = texts(jobs).stream().filter(text -> !text.equals(OTHER_CUSTOMER)).toList();
    boolean fails = ofAnn.contains("bad");
    var items = new ArrayList<AckItem>();
    for (var job : jobs) {
      boolean isFailed = fails && ofAnn.contains(job.payload().text());
      items.add(item(job, isFailed ? AckStatus.FAILED : AckStatus.COMPLETED));
    }
    queue.ackItems(items);
    completed.addAll(fails ? List.of() : ofAnn);
    return ofAnn.size();
  }
}
