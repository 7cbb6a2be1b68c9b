package shop;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.client.Codec;
import dev.queencell.client.Message;
import dev.queencell.client.RecordingSender;
import dev.queencell.client.spring.QueenTemplate;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the shop without a cell, in a schema of its own. */
@SpringBootTest(
    properties = {
      "queen.listeners-enabled=false",
      "spring.datasource.hikari.connection-init-sql="
          + "CREATE SCHEMA IF NOT EXISTS test; SET search_path TO test"
    })
class ShopTest {
  private static final RecordingSender SENDER = new RecordingSender();

  @TestConfiguration
  static class Recording {
    @Bean
    QueenTemplate queen() {
      return new QueenTemplate(SENDER, Codec::json);
    }
  }

  @Test
  void onlyACommittedOrderGoesToItsCustomersPartition(
      @Autowired Orders orders, @Autowired TransactionTemplate database) {
    database.executeWithoutResult(
        transaction -> {
          orders.place("bob");
          transaction.setRollbackOnly();
        });
    var order = orders.place("ann");
    var jobs = await().until(() -> SENDER.sent("orders", Order.class), sent -> !sent.isEmpty());
    assertEquals(List.of(order), jobs.stream().map(Message::payload).toList());
    assertEquals("ann", jobs.getFirst().partition());
  }
}
