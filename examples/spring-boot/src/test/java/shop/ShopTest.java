package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.client.Codec;
import dev.queencell.client.RecordingSender;
import dev.queencell.client.spring.QueenTemplate;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;

/** Unit tests of the example shop, which need neither a queue server nor a database. */
@SpringBootTest(properties = {"spring.sql.init.mode=never", "queen.listeners-enabled=false"})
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
  void anOrderGoesToItsCustomersPartition(@Autowired Billing billing) {
    var order = new Order(7, "ann", false);
    billing.placed(order);
    var job = SENDER.sent("orders", Codec.json(Order.class)).getFirst();
    assertEquals("ann", job.partition());
    assertEquals(order, job.payload());
  }
}
