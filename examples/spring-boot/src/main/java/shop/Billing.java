package shop;

import dev.queencell.client.spring.QueenListener;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;

/** Bills the orders of the queue {@code orders}. Billing an order twice does no harm. */
@Service
class Billing {
  private final JdbcClient database;

  Billing(JdbcClient database) {
    this.database = database;
  }

  @QueenListener(queue = "orders", group = "billing", threads = "4")
  void bill(Order order) {
    int rows =
        database.sql("UPDATE orders SET billed = true WHERE id = ?").param(order.id()).update();
    if (rows == 0) {
      throw new IllegalStateException("order " + order.id() + " does not exist");
    }
  }
}
