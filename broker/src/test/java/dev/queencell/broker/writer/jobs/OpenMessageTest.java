package dev.queencell.broker.writer.jobs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OpenMessageTest {
  @ParameterizedTest
  @CsvSource({
    "NEW, LEASED WAITING",
    "LEASED, LEASED WAITING VISIBLE SPENT CLOSED",
    "VISIBLE, LEASED WAITING VISIBLE CLOSED",
    "WAITING, WAITING VISIBLE CLOSED",
    "SPENT, WAITING VISIBLE CLOSED",
    "CLOSED, ''"
  })
  void aMessageMakesTheAllowedChangesAndRefusesAllOthers(State from, String allowed) {
    for (var next : State.values()) {
      var message = new OpenMessage(7, new TransactionKey(1, 2), 0);
      if (from != State.NEW) {
        Stream.of(State.LEASED, from).forEach(message::become);
      }
      if (List.of(allowed.split(" ")).contains(next.name())) {
        message.become(next);
        assertEquals(next, message.state());
      } else {
        assertThrows(IllegalStateException.class, () -> message.become(next), next.name());
        assertEquals(from, message.state());
      }
    }
  }
}
