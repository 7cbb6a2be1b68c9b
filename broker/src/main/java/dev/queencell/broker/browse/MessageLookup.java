package dev.queencell.broker.browse;

import dev.queencell.broker.browse.BrowseTasks.Candidate;
import dev.queencell.broker.browse.BrowseTasks.State;
import dev.queencell.broker.browse.MessageBrowser.Message;
import dev.queencell.broker.browse.MessageBrowser.Readers;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.store.Frames;
import dev.queencell.broker.store.QueueOptions;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentReader;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.Writer;
import dev.queencell.broker.writer.WriterCalls;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Finds one message by its transaction id without taking it, beside the writer. Thread-safe. */
final class MessageLookup {
  /** One message is looked for in no more segments than this, newest first. */
  private static final int FIND_SEGMENTS_MAX = 5_000;

  private static final int FIND_STEP_SEGMENTS = 50;

  /** One group's view of a message. */
  record GroupView(String name, boolean consumed, Instant leaseExpiresAt) {}

  /**
   * One message.
   *
   * @param error null unless it is a dead letter
   */
  record Detail(
      Message message,
      String error,
      int retryCount,
      List<GroupView> groups,
      Readers readers,
      QueueOptions options) {}

  private final WriterCalls calls;

  MessageLookup(WriterCalls calls) {
    this.calls = calls;
  }

  /** A partition that is there, with its readers. */
  private record Known(Candidate candidate, State state) {}

  /** The newest message with a transaction id; empty when it is gone, foreign or never was. */
  Optional<Detail> find(UUID tenant, String partitionId, Slice transactionId) {
    var id = PartitionId.parse(partitionId);
    var queue = id == null ? null : calls.term().queues.find(id.queue());
    if (queue == null || !queue.key.tenant().equals(tenant)) {
      return Optional.empty();
    }
    return calls
        .onWriter(tenant, writer -> known(writer, tenant, queue.key.name(), id))
        .flatMap(known -> calls.read(session -> find(session, known, transactionId)));
  }

  private static Optional<Known> known(
      Writer writer, UUID tenant, String queueName, PartitionId id) {
    var queue = writer.directory.find(tenant, queueName);
    var partition = queue == null ? null : queue.partitionsById.get(id.partition());
    return partition == null || queue.id != id.queue()
        ? Optional.empty()
        : Optional.of(
            new Known(
                BrowseTasks.candidate(queue, partition), BrowseTasks.state(queue, partition)));
  }

  private static Optional<Detail> find(Connection session, Known known, Slice transactionId)
      throws SQLException {
    var candidate = known.candidate();
    var key = TransactionKey.of(transactionId);
    var reader = new SegmentReader(session);
    long below = candidate.nextOffset();
    for (int seen = 0; seen < FIND_SEGMENTS_MAX && below > candidate.firstOffset(); ) {
      var step =
          reader.backward(
              SegmentReader.Source.of(candidate.partitionId()),
              candidate.firstOffset(),
              below,
              0,
              FIND_STEP_SEGMENTS);
      if (step.isEmpty()) {
        break;
      }
      for (var segment : step) {
        var found = newestIn(segment, key, candidate.firstOffset());
        if (found >= 0) {
          return Optional.of(detail(session, known, segment, found));
        }
      }
      seen += step.size();
      below = step.getLast().base();
    }
    return Optional.empty();
  }

  /** The highest kept offset in a segment with this key; -1 when there is none. */
  private static long newestIn(Segment segment, TransactionKey key, long firstOffset) {
    var frame = new Frames.Reader(segment.frames());
    long found = -1;
    for (long offset = segment.base(); frame.next(); offset++) {
      if (offset >= firstOffset && TransactionKey.of(frame).equals(key)) {
        found = offset;
      }
    }
    return found;
  }

  private static Detail detail(Connection session, Known known, Segment segment, long offset)
      throws SQLException {
    var frame = segment.frameAt(offset);
    var dead = new BrowseReader(session).deadLetter(known.candidate().partitionId(), offset);
    var state = known.state();
    var groups = new ArrayList<GroupView>();
    for (var position : state.positions()) {
      groups.add(
          new GroupView(
              position.group(),
              offset <= position.committed(),
              position.holds(offset) ? position.leaseExpiresAt() : null));
    }
    return new Detail(
        MessageBrowser.message(frame, segment, offset, known.candidate(), state, dead != null),
        dead == null ? null : dead.error(),
        dead == null ? 0 : dead.retryCount(),
        groups,
        new Readers(state.queueMode(), state.groups()),
        state.options());
  }
}
