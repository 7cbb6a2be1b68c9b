package dev.queencell.client.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.springframework.core.io.ClassPathResource;

/** Reads the outbox's statements from their resources. */
final class OutboxSql {
  private OutboxSql() {}

  static String read(String name) {
    try {
      return new ClassPathResource("outbox/" + name + ".sql", OutboxSql.class)
          .getContentAsString(UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Makes a statement independent of the search path; the schema's name is already quoted. */
  static String inSchema(String schema, String statement) {
    return statement.replace(" queen_outbox ", " " + schema + ".queen_outbox ");
  }
}
