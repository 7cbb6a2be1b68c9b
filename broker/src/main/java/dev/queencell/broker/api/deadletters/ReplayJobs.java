package dev.queencell.broker.api.deadletters;

import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.engine.DeadLetterCommands.Letter;
import dev.queencell.broker.engine.DeadLetterCommands.Row;
import dev.queencell.broker.engine.DeadLetterCommands.Step;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.storage.ReplayJob;
import dev.queencell.broker.storage.ReplayJob.Extent;
import dev.queencell.broker.storage.ReplayJob.Mark;
import dev.queencell.broker.storage.ReplayJob.Order;
import dev.queencell.broker.storage.ReplayJob.State;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.DeadLetterCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Array;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Starts, advances and ends the jobs that replay dead letters in bulk. A job's state is stored only
 * in its row. Every change reads and writes that row under the tenant's {@linkplain
 * DeadLetterCalls#inTurn lock}, so nothing is replayed after a stop was confirmed, and no two
 * replays take the same dead letter. Thread-safe.
 */
record ReplayJobs(WriterCalls calls) {
  /** The most jobs that one tenant may run at a time. */
  static final int RUNNING_MAX = 4;

  /** A step ends after the payload that exceeds this. */
  private static final long STEP_BYTES_MAX = 2L * 1024 * 1024;

  /** The errors that a step searches at most, while the jobs of all tenants wait. */
  private static final int STEP_WINDOW_LETTERS = 4 * SearchBudget.WINDOW_LETTERS;

  private static final Statements SQL = Statements.beside(ReplayJobs.class);

  /** A job's candidates after one position, and up to another. */
  private record Window(long queueId, Order order, Mark passed, Mark last) {
    /** For a search of errors, the window of the first so many candidates; else this one. */
    Window cut(Tx tx, int lettersMax) throws SQLException {
      return order.errorContains() == null
          ? this
          : tx.one("replay_window_end", row -> Mark.of(row, ""), arguments(lettersMax))
              .map(end -> new Window(queueId, order, passed, end))
              .orElse(this);
    }

    /** The parameters with which each statement over a window begins, and then its own. */
    Object[] arguments(Object... own) {
      Object[] shared = {
        queueId,
        order.group(),
        order.signature(),
        passed.failedAt(),
        passed.id(),
        last.failedAt(),
        last.id()
      };
      return Stream.concat(Arrays.stream(shared), Arrays.stream(own)).toArray();
    }
  }

  /**
   * Starts a job over the oldest dead letters that match now.
   *
   * @param allGroups the job may have {@link Bystanders}
   * @throws HttpProblem 400 for too broad a search, 404 without the queue, 409 for bystanders, an
   *     overlapping job or too many jobs
   */
  ReplayJob start(UUID tenant, Order order, int limit, boolean allGroups, QueueCaps caps) {
    long queueId =
        new QueueCalls(calls)
            .idOf(tenant, order.queue())
            .orElseThrow(() -> Refusals.notFound("Queue"));
    var job = ReplayJob.begin(tenant, queueId, order, extent(queueId, order, limit, allGroups));
    // A term that ended without a response may have written the job.
    return inTurn(
        tenant, writer -> find(tenant, job.id()).orElseGet(() -> admit(writer, job, caps)));
  }

  private Extent extent(long queueId, Order order, int limit, boolean allGroups) {
    record Found(Extent extent, List<UUID> ids) {}
    Tx.Row<Found> row = one -> new Found(Extent.of(one), ids(one.getArray("ids")));
    var budget = new SearchBudget(calls);
    var end = order.before() == null ? Mark.END : Mark.before(order.before());
    var extent = Extent.NONE;
    for (var passed = Mark.START; ; budget.requireMore()) {
      var rest = new Window(queueId, order, passed, end);
      var window = budget.read(tx -> rest.cut(tx, SearchBudget.WINDOW_LETTERS));
      var arguments = window.arguments(limit - extent.total(), order.errorContains());
      var found = budget.read(tx -> tx.one("replay_extent", row, arguments)).orElse(null);
      if (found != null) {
        extent = new Extent(extent.total() + found.extent.total(), found.extent.last());
        if (!allGroups) {
          new Bystanders(budget).requireNone(queueId, order, passed, extent.last(), found.ids);
        }
      }
      if (window.last.equals(end) || extent.total() == limit) {
        return extent;
      }
      passed = window.last;
    }
  }

  private static List<UUID> ids(Array column) throws SQLException {
    return column == null ? null : List.of((UUID[]) column.getArray());
  }

  private ReplayJob admit(DeadLetterCalls writer, ReplayJob job, QueueCaps caps) {
    var running = list(job.tenant(), null).stream().filter(ReplayJob::isRunning).toList();
    for (var other : running) {
      if (other.order().overlaps(job.order())) {
        throw new HttpProblem(
            409,
            "job %s is already replaying these dead letters; wait for it or stop it"
                .formatted(other.id()),
            "replay_running");
      }
    }
    if (running.size() >= RUNNING_MAX) {
      throw new HttpProblem(
          409,
          "%d replay jobs are running, which is the limit; wait for one or stop it"
              .formatted(RUNNING_MAX),
          "too_many_replays");
    }
    return writer.beginJob(job, caps);
  }

  Optional<ReplayJob> find(UUID tenant, UUID id) {
    return calls.read(SQL, tx -> tx.one("replay_job", ReplayJob::of, id, tenant));
  }

  /**
   * The jobs of a tenant, newest first.
   *
   * @param queue null for all
   */
  List<ReplayJob> list(UUID tenant, String queue) {
    return calls.read(SQL, tx -> tx.list("replay_jobs_of_tenant", ReplayJob::of, tenant, queue));
  }

  /** The running jobs of all tenants, read after every start in progress has ended. */
  List<ReplayJob> running(DeadLetterCalls writer) {
    writer.awaitTurns();
    var jobs = calls.read(SQL, tx -> tx.list("replay_jobs_running", ReplayJob::of));
    // A single replay carried over from the previous term holds no lock, so the jobs wait for it.
    jobs.forEach(job -> writer.awaitQueuedCommand(job.tenant()));
    return jobs;
  }

  /** Ends a job unless it has ended; empty when there is no such job. */
  Optional<ReplayJob> end(UUID tenant, UUID id, State state, String error) {
    return inTurn(
        tenant,
        writer ->
            find(tenant, id)
                .map(job -> job.isRunning() ? writer.writeJob(job.ended(state, error)) : job));
  }

  /** Replays a job's next dead letters; empty when the job has ended or its queue is deleted. */
  Optional<Step> step(DeadLetterCalls writer, UUID tenant, UUID id, int lettersMax) {
    return writer.inTurn(
        tenant,
        () ->
            find(tenant, id)
                .filter(ReplayJob::isRunning)
                .map(job -> step(writer, job, lettersMax)));
  }

  private Step step(DeadLetterCalls writer, ReplayJob job, int lettersMax) {
    var order = job.order();
    var rest = new Window(job.queueId(), order, job.progress().passed(), job.extent().last());
    var end = calls.read(SQL, tx -> rest.cut(tx, STEP_WINDOW_LETTERS)).last;
    var arguments =
        rest.arguments(
            Math.min(lettersMax, job.remaining()),
            STEP_BYTES_MAX,
            order.errorContains(),
            end.failedAt(),
            end.id());
    Tx.Row<Letter> letter = row -> letter(writer, order.destination(), row);
    var letters = calls.read(SQL, tx -> tx.list("replay_letters", letter, arguments));
    if (!letters.isEmpty()) {
      return writer.step(job, letters);
    }
    return writer.step(end.equals(rest.last) ? job.ended(State.DONE, null) : job.at(end), letters);
  }

  private static Letter letter(DeadLetterCalls writer, String queue, ResultSet row)
      throws SQLException {
    var mark = Mark.of(row, "");

    var stored = Slice.of(row.getBytes("payload"));
    var payload = writer.opened(stored);
    var item =
        DeadLetters.replayed(
            mark.id(),
            queue,
            Objects.requireNonNullElse(row.getString("partition_name"), PushItem.DEFAULT_PARTITION),
            DeadLetters.slice(row, "producer"),
            payload,
            writer.opened(DeadLetters.slice(row, "headers")));
    return new Letter(
        mark,
        row.getLong("partition_id"),
        item,
        row.getObject("trace_id", UUID.class),
        row.getLong("stored_bytes"),
        !payload.equals(stored),
        siblings(row));
  }

  private static List<Row> siblings(ResultSet row) throws SQLException {
    var ids = (UUID[]) row.getArray("sibling_ids").getArray();
    var bytes = (Long[]) row.getArray("sibling_bytes").getArray();
    var siblings = new ArrayList<Row>(ids.length);
    for (int i = 0; i < ids.length; i++) {
      siblings.add(new Row(row.getLong("queue_id"), row.getLong("partition_id"), ids[i], bytes[i]));
    }
    return siblings;
  }

  private <T> T inTurn(UUID tenant, Function<DeadLetterCalls, T> change) {
    return calls.inOneTerm(term -> {
      var writer = new DeadLetterCalls(term);
      return writer.inTurn(tenant, () -> change.apply(writer));
    });
  }
}
