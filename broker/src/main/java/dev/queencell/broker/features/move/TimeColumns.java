package dev.queencell.broker.features.move;

import static dev.queencell.broker.features.move.MovedTable.SQL;

/**
 * Builds the SQL that converts a tenant's stored timestamps when it moves to another cell (a broker
 * with its own database). Each cell has its own monotonic clock (broker time), so a move shifts
 * these values to preserve every age and deadline. A column whose name ends in {@code _micros} is
 * shifted by default.
 */
final class TimeColumns {
  private TimeColumns() {}

  /** The SQL value of a column, moved by the session's shifts if it holds broker time. */
  static String shifted(String table, String column) {
    return switch (table + "." + column) {
      case "queues.created_at",
          "groups.created_at",
          "groups.subscribed_from",
          "cursors.lease_until" ->
          timestamp(column);
      // Only SQS queues set purgedAtMicros, and only other queues orphanedAtMicros.
      case "queues.options" ->
          inJson(
              inJson(column, "upgradedAtMicros", "jsonb"), "(?:purged|orphaned)AtMicros", "jsonb");

      case "paged_queues.times" ->
          SQL.named("tables/shifted_array").formatted(micros("micros", "micros", "true"), column);
      case "entries.attributes" -> inJson(column, "atMicros", "text");
      // The end of a stream's window is the client's time.
      case "entries.due_at_micros" -> micros(column, "updated_at_micros", "kind <> 'stream'");
      // A delay counts from the age of its message.
      case "partitions.last_due_micros", "partitions.paged_last_due_micros" ->
          micros(column, "oldest_at_micros", "true");
      // Billing identifies a tenant's counter of runs by its time of creation.
      case "entries.created_at_micros" -> micros(column, column, "kind <> 'schedules'");
      default -> column.endsWith("_micros") ? micros(column, column, "true") : column;
    };
  }

  private static String micros(String column, String storedAt, String condition) {
    return SQL.named("tables/shifted_micros").formatted(column, shift(storedAt), condition);
  }

  private static String timestamp(String column) {
    var micros = "(extract(epoch FROM %s) * 1000000)::bigint".formatted(column);
    return SQL.named("tables/shifted_timestamp").formatted(column, shift(micros));
  }

  private static String inJson(String column, String field, String type) {
    return SQL.named("tables/shifted_json").formatted(column, shift("micros"), field, type);
  }

  private static String shift(String storedAt) {
    return SQL.named("tables/shift").formatted(storedAt);
  }
}
