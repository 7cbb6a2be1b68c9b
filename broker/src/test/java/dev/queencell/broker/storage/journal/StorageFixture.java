package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.SegmentCodec;
import dev.queencell.broker.storage.SlotRange;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.journal.StoredQueues.StoredPartition;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * Gives each test of a storage a new epoch, and a queue with one partition and one group, beside
 * another tenant's of the same names. Ids and times rise from test to test, so that tests can share
 * a database.
 */
abstract class StorageFixture {
  static final short SLOT = 1;
  static final SlotRange SLOTS = new SlotRange(SLOT, SLOT);
  static final int FRAME_BYTES = Long.BYTES;

  private static final AtomicLong IDS = new AtomicLong();

  /** The id of the test's queue, partition and group. */
  final long id = IDS.addAndGet(10);

  /** The same of the other tenant. */
  final long neighbour = id + 1;

  final UUID tenant = new UUID(0, id);

  /** An instant after all of earlier tests. */
  final long start = 1_800_000_000_000_000L + id * 1_000;

  long epoch;
  Journal journal;
  Storage.Reader reader;

  abstract Storage storage();

  /** Begins the next epoch and clears the fence. */
  abstract long takeOver() throws Exception;

  @BeforeEach
  void begin() throws Exception {
    epoch = takeOver();
    journal = storage().journal(epoch);
    reader = storage().reader(epoch);
    for (long each : List.of(id, neighbour)) {
      write(
          commit -> commit.queues.add(queue(each)),
          commit -> commit.groups.add(group(each)),
          commit -> commit.partitions.add(partition(each)));
    }
  }

  @AfterEach
  void end() {
    journal.close();
    reader.close();
  }

  /** Writes one commit of these parts. */
  @SafeVarargs
  final void write(Consumer<Commit>... parts) throws SQLException {
    var commit = new Commit();
    for (var part : parts) {
      part.accept(commit);
    }
    journal.write(commit);
  }

  /** Offsets 0 and 1, 2 and 3, 4 and 5, written 10, 20 and 30 µs after the start. */
  void writeThreeSegments() throws SQLException {
    for (int i = 0; i < 3; i++) {
      var row = segment(2L * i, 2, 10L * (i + 1));
      write(commit -> commit.segment(row));
    }
  }

  QueueRow queue(long queueId) {
    return new QueueRow(
        queueId, new UUID(0, queueId), "q", "", "", "{}", start, SLOTS, SLOTS, false);
  }

  /** Another queue with the name of the test's queue. */
  QueueRow namesake() {
    return new QueueRow(neighbour + 1, tenant, "q", "", "", "{}", start, SLOTS, SLOTS, false);
  }

  GroupRow group(long groupId) {
    return new GroupRow(groupId, groupId, "g", false, "all", 0, false, false, false, start);
  }

  PartitionRow partition(long partitionId) {
    return new PartitionRow(partitionId, partitionId, "p", start);
  }

  /** The test's partition as a load reads it; null when it is gone. */
  StoredPartition partition() throws SQLException {
    var all = new HashMap<Long, StoredPartition>();
    try (var stored = reader.queues()) {
      stored.partitions(new long[] {id}, one -> all.put(one.row().id(), one));
    }
    return all.get(id);
  }

  /** The checkpoint that a new term would write for the test's partition; null for none. */
  Contents rolledForward() throws SQLException {
    var all = new HashMap<Long, Contents>();
    try (var snapshot = storage().snapshot()) {
      snapshot.rolledForward(all::put);
    }
    return all.get(id);
  }

  /** The queues and then the groups that a load of the test's tenant reads. */
  List<Record> queuesAndGroups() throws SQLException {
    var rows = new ArrayList<Record>();
    try (var stored = reader.queues()) {
      stored.queues(List.of(tenant), (row, _) -> rows.add(row), _ -> {});
      stored.groups(new long[] {id}, rows::add);
    }
    return rows;
  }

  Map<UUID, TenantSummary> tenants() throws SQLException {
    var all = new HashMap<UUID, TenantSummary>();
    try (var snapshot = storage().snapshot()) {
      snapshot.tenants(all::put);
    }
    return all;
  }

  SegmentRow segment(long base, int count, long afterMicros) {
    var frames = ByteBuffer.allocate(FRAME_BYTES).putLong(afterMicros).array();
    return new SegmentRow(id, base, count, SegmentCodec.RAW, SLOT, start + afterMicros, frames);
  }

  CursorRow cursor(int revision, long committed, long leaseUntilMicros) {
    return new CursorRow(id, id, revision, committed, 11, 12, 13, leaseUntilMicros, 2, 3, 1);
  }

  CursorRow storedCursor() throws SQLException {
    var all = new HashMap<Long, CursorRow>();
    try (var queues = reader.queues()) {
      queues.cursors(new long[] {id}, row -> all.put(row.partitionId(), row), _ -> {}, _ -> {});
    }
    return all.get(id);
  }

  /** An open message; all that a change may write follows from its number of deliveries. */
  OpenRow open(long offset, int deliveries, int copyBytes) {
    int n = deliveries;
    return new OpenRow(
        id,
        id,
        offset,
        1,
        2,
        start,
        3,
        10 + n,
        20 + n,
        n % 2 == 1,
        30 + n,
        40 + n,
        n,
        50 + n,
        60 + n,
        copyBytes,
        false,
        2,
        3,
        true);
  }

  /** A deferred message, with its key and its due time. */
  OpenRow deferred(long offset, long key, long dueMicros) {
    return new OpenRow(
        id, id, offset, key, key, start, 3, 0, 0, false, 0, dueMicros, 0, 0, 0, 0, true, 2, 3,
        true);
  }

  List<OpenRow> storedOpen() throws SQLException {
    var rows = new ArrayList<OpenRow>();
    try (var stored = reader.queues()) {
      stored.openMessages(new long[] {id}, rows::add);
    }
    return rows.stream().sorted(Comparator.comparingLong(OpenRow::offset)).toList();
  }
}
