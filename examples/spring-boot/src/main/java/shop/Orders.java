package shop;

import dev.queencell.client.spring.QueenTemplate;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * The shop's REST endpoints, which place an order and look one up. A new order reaches {@link
 * Billing} if and only if its transaction commits.
 */
@RestController
class Orders {
  private final JdbcClient database;
  private final QueenTemplate queen;

  Orders(JdbcClient database, QueenTemplate queen) {
    this.database = database;
    this.queen = queen;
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
    queen.send("orders", customer, order);
    return order;
  }

  @GetMapping("/orders/{id}")
  ResponseEntity<Order> find(@PathVariable long id) {
    return ResponseEntity.of(
        database.sql("SELECT * FROM orders WHERE id = ?").param(id).query(Order.class).optional());
  }

  /** A send refuses a customer whose name can't be a partition's, and so rolls the order back. */
  @ExceptionHandler
  ProblemDetail refuse(IllegalArgumentException e) {
    return ProblemDetail.forStatusAndDetail(HttpStatus.BAD_REQUEST, e.getMessage());
  }
}
