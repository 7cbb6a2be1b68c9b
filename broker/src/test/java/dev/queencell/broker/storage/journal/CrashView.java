package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Message;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A queue's state as one line of text, for comparisons after a crash: its messages, its groups'
 * cursors, its dead letters, its lease time, the keys and timers named after it, and the messages
 * of its output queue.
 */
record CrashView(
    boolean exists,
    List<String> messages,
    List<Place> places,
    int letters,
    String leaseTime,
    List<String> other,
    List<String> entries) {

  /**
   * A consumer group's position in a partition.
   *
   * @param lease empty without one
   * @param open in a work queue, the highest delivered offset and the uncompleted messages; else
   *     null
   */
  record Place(String group, long committed, int retries, String lease, String open) {
    @Override
    public String toString() {
      if (open != null) {
        return open;
      }
      return (group.equals("__QUEUE_MODE__") ? "" : group)
          + "@"
          + committed
          + (lease.isEmpty() ? "" : " " + lease)
          + (retries == 0 ? "" : " retries=" + retries);
    }
  }

  static CrashView of(Connection connection, ApiClient client, String queue, String other)
      throws SQLException {
    return new CrashView(
        client.get("resources/queues/" + queue).status() == 200,
        stored(client, queue),
        places(connection, client, queue),
        client.getOk("dlq?queue=" + queue).get("messages").size(),
        leaseTime(connection, client, queue),
        other.isEmpty() ? List.of() : stored(client, other),
        entries(connection, client, queue));
  }

  /** The payloads of a queue's messages, oldest first, read without leasing them. */
  static List<String> stored(ApiClient client, String queue) {
    var messages = client.getOk("messages?queue=" + queue).get("messages");
    return messages.valueStream().map(Message::new).map(Message::text).toList().reversed();
  }

  private static List<String> entries(Connection connection, ApiClient client, String queue)
      throws SQLException {
    try (var query =
        connection.prepareStatement(
            """
            SELECT ARRAY(SELECT kind || '=' || convert_from(value, 'UTF8') FROM queen.entries
                         WHERE tenant = ? AND key LIKE '%/' || ? ORDER BY kind)
            """)) {
      query.setObject(1, client.tenant());
      query.setString(2, queue);
      try (var row = query.executeQuery()) {
        row.next();
        return List.of((String[]) row.getArray(1).getArray());
      }
    }
  }

  /** Reads the logged leases and the rows in one snapshot, since a checkpoint may move them. */
  private static List<Place> places(Connection connection, ApiClient client, String queue)
      throws SQLException {
    connection.setAutoCommit(false);
    try (var statement = connection.createStatement()) {
      statement.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
      var log = new LeaseLog.Reader();
      try (var row = statement.executeQuery("SELECT leases FROM queen.cursor_log ORDER BY stamp")) {
        while (row.next()) {
          log.read(row.getBytes(1));
        }
      }
      return places(connection, client, queue, List.copyOf(log.leases()));
    } finally {
      connection.setAutoCommit(true);
    }
  }

  private static List<Place> places(
      Connection connection, ApiClient client, String queue, List<OpenRow> logged)
      throws SQLException {
    try (var query =
        connection.prepareStatement(
            """
            WITH open AS (
              SELECT partition_id, group_id, message_offset, due_at_micros, leased, deliveries, failures
              FROM queen.open_messages
              UNION ALL
              SELECT *, true, 1, 0 FROM unnest(?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[]))
            SELECT g.name, c.committed, c.retries,
                   CASE WHEN c.lease_until > now() + interval '10000 s' THEN 'leased long'
                        WHEN c.lease_until > now() THEN 'leased' ELSE '' END,
                   CASE WHEN q.options->>'delivery' IN ('shared', 'ordered') THEN
                     'to ' || c.lease_end || ' {' || array_to_string(ARRAY(
                       SELECT concat_ws(' ', chr(ascii('a') + message_offset::int),
                         CASE WHEN leased THEN 'leased' WHEN due > now() THEN 'waits' END,
                         CASE WHEN due > now() + interval '10000 s' THEN 'long' END,
                         'deliveries=' || nullif(deliveries, 1), 'failures=' || nullif(failures, 0))
                       FROM open o, to_timestamp(due_at_micros / 1e6) due
                       WHERE (o.partition_id, o.group_id) = (c.partition_id, c.group_id)
                       ORDER BY message_offset), ', ') || '}' END
            FROM queen.cursors c JOIN queen.groups g ON g.id = c.group_id
            JOIN queen.queues q ON q.id = g.queue_id
            WHERE q.tenant = ? AND q.name = ? ORDER BY g.name
            """)) {
      query.setObject(1, Part.longs(logged, OpenRow::partitionId));
      query.setObject(2, Part.longs(logged, OpenRow::groupId));
      query.setObject(3, Part.longs(logged, OpenRow::offset));
      query.setObject(4, Part.longs(logged, OpenRow::dueAtMicros));
      query.setObject(5, client.tenant());
      query.setString(6, queue);
      var places = new ArrayList<Place>();
      try (var row = query.executeQuery()) {
        while (row.next()) {
          places.add(
              new Place(
                  row.getString(1),
                  row.getLong(2),
                  row.getInt(3),
                  row.getString(4),
                  row.getString(5)));
        }
      }
      return places;
    }
  }

  private static String leaseTime(Connection connection, ApiClient client, String queue)
      throws SQLException {
    try (var query =
        connection.prepareStatement(
            "SELECT options->>'leaseTime' FROM queen.queues WHERE tenant = ? AND name = ?")) {
      query.setObject(1, client.tenant());
      query.setString(2, queue);
      try (var row = query.executeQuery()) {
        return row.next() ? row.getString(1) : null;
      }
    }
  }

  /**
   * The messages deliverable to a group from here on: all that are neither committed nor leased.
   */
  List<String> deliverable(String group) {
    for (var place : places) {
      if (place.group().equals(group)) {
        return place.lease().isEmpty()
            ? messages.subList((int) place.committed() + 1, messages.size())
            : List.of();
      }
    }
    return messages;
  }

  @Override
  public String toString() {
    if (!exists) {
      return messages.isEmpty() && places.isEmpty() && letters == 0
          ? "gone"
          : "gone, but left " + messages + places + letters;
    }
    return messages
        + places.stream().map(place -> " " + place).collect(Collectors.joining())
        + (letters == 0 ? "" : " letters=" + letters)
        + (leaseTime == null || leaseTime.equals("60") ? "" : " leaseTime=" + leaseTime)
        + (other.isEmpty() ? "" : " other=" + other)
        + (entries.isEmpty() ? "" : " " + entries);
  }
}
