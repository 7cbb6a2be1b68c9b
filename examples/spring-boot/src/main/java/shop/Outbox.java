package shop;

import dev.queencell.client.Codec;
import dev.queencell.client.NewMessage;
import dev.queencell.client.spring.QueenTemplate;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import tools.jackson.databind.json.JsonMapper;

/**
 * Sends a job if and only if the caller's transaction commits. The process can be killed at any
 * time: a row is deleted only after its send, and a row that is sent again has the same id.
 */
@Service
class Outbox {
  private final JdbcClient database;
  private final JsonMapper json;
  private final QueenTemplate queen;

  Outbox(JdbcClient database, JsonMapper json, QueenTemplate queen) {
    this.database = database;
    this.json = json;
    this.queen = queen;
  }

  void add(String queue, String partition, Object payload) {
    database
        .sql("INSERT INTO outbox (queue, partition, payload) VALUES (?, ?, ?)")
        .params(queue, partition, json.writeValueAsString(payload))
        .update();
  }

  @Scheduled(fixedDelay = 200)
  @Transactional
  void relay() {
    var oldest =
        """
        WITH taken AS (
          DELETE FROM outbox WHERE id IN (SELECT id FROM outbox ORDER BY id LIMIT 500 FOR UPDATE)
          RETURNING *)
        SELECT * FROM taken ORDER BY id
        """;
    queen.sendAll(database.sql(oldest).query(Outbox::message).list());
  }

  private static NewMessage message(ResultSet row, int number) throws SQLException {
    return NewMessage.of(row.getString("queue"), Codec.JSON_TEXT, row.getString("payload"))
        .partition(row.getString("partition"))
        .transactionId(row.getString("transaction_id"));
  }
}
