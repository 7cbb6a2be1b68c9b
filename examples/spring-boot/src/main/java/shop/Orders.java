package shop;

import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * The shop's REST endpoints, which place an order and look one up. A new order reaches {@link
 * Billing} through the {@link Outbox}.
 */
@RestController
class Orders {
  private final JdbcClient database;
  private final Outbox outbox;

  Orders(JdbcClient database, Outbox outbox) {
    this.database = database;
    this.outbox = outbox;
  }

  @PostMapping("/orders")
  @Transactional
  Order place(@RequestParam String customer) {
    var order =
        database
            .sql("INSERT INTO orders (customer) VALUES (?) RETURNING *")
            .param(customer)
            .query(Order.class)
            .single();
    outbox.add("orders", customer, order);
    return order;
  }

  @GetMapping("/orders/{id}")
  ResponseEntity<Order> find(@PathVariable long id) {
    return ResponseEntity.of(
        database.sql("SELECT * FROM orders WHERE id = ?").param(id).query(Order.class).optional());
  }
}
