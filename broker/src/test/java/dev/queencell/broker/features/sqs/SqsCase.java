package dev.queencell.broker.features.sqs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.testsupport.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs each test in both protocols, on one broker for its class. Each test has a new tenant with
 * the queues {@code q} and {@code q.fifo}. A neighbour has queues of the same names, and finds its
 * messages untouched in the end.
 */
@Timeout(120)
@ParameterizedClass
@EnumSource(SqsProtocol.class)
abstract class SqsCase {
  static final String Q = "q";
  static final String FIFO = "q.fifo";
  static final String OK = "200";
  static final String INVALID = "400 InvalidParameterValue";
  static final String MISSING = "400 MissingParameter";
  static final String NO_QUEUE = "400 ~NonExistentQueue";

  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  static SqsCell cell;

  @Parameter SqsProtocol protocol;
  SqsClient sqs;
  SqsClient neighbour;

  @BeforeAll
  static void openCell() {
    cell = new SqsCell(DATABASE);
  }

  @AfterAll
  static void closeCell() {
    cell.close();
  }

  @BeforeEach
  void createQueues() {
    sqs = new SqsClient(cell.api, protocol);
    neighbour = new SqsClient(cell.api, protocol);
    for (var client : List.of(sqs, neighbour)) {
      client.create(Q, "");
      client.create(FIFO, "");
    }
    neighbour.send(Q, "theirs", "");
    neighbour.sendInGroup(FIFO, "a", "a1");
  }

  @AfterEach
  void checkNeighbour() {
    assertEquals(List.of("theirs"), neighbour.bodies(Q, ""));
    assertEquals(List.of("a1"), neighbour.bodies(FIFO, ""));
  }
}
