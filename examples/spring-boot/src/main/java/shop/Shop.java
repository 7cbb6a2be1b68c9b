package shop;

import dev.queencell.client.DeliveryMode;
import dev.queencell.client.QueueOptions;
import dev.queencell.client.spring.QueenQueue;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Takes orders by HTTP, and bills each customer's orders in the background, in order. */
@SpringBootApplication
public class Shop {
  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }

  /** The retries outlast an outage of five minutes. */
  @Bean
  QueenQueue ordersQueue() {
    return new QueenQueue(
        "orders", QueueOptions.UNCHANGED.delivery(DeliveryMode.ORDERED).retryLimit(10));
  }
}
