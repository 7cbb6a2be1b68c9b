package shop;

import dev.queencell.client.spring.QueenListener;
import dev.queencell.client.spring.QueenTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.event.TransactionalEventListener;

/**
 * Bills orders in the background: sends each new order to the queue {@code orders}, then consumes
 * it and marks it as billed.
 */
@Service
class Billing {
  private final QueenTemplate queen;
  private final JdbcClient database;

  Billing(QueenTemplate queen, JdbcClient database) {
    this.queen = queen;
    this.database = database;
  }

  /** Runs after the commit, so the handler finds the order's row. */
  @TransactionalEventListener
  void placed(Order order) {
    queen.send("orders", order.customer(), order);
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
