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
}
