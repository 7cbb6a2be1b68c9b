package dev.queencell.broker.deadletters;

import dev.queencell.broker.engine.DeadLetterCommands.Letter;
import dev.queencell.broker.engine.DeadLetterCommands.Row;
import dev.queencell.broker.engine.DeadLetterCommands.Step;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.http.Refusals;
import dev.queencell.broker.store.ReplayJob;
import dev.queencell.broker.store.ReplayJob.Extent;
import dev.queencell.broker.store.ReplayJob.Order;
import dev.queencell.broker.store.ReplayJob.State;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.DeadLetterCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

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

  private static final Statements SQL = Statements.beside(ReplayJobs.class);

  /**
   * Starts a job over the oldest dead letters that match now.
   *
   * @param allGroups the job may have {@link Bystanders}
   * @throws HttpProblem 404 without the queue, 409 for bystanders, an overlapping job or too many
   *     jobs
   */
  ReplayJob start(UUID tenant, Order order, int limit, boolean allGroups, QueueCaps caps) {
    long queueId =
        new QueueCalls(calls)
            .idOf(tenant, order.queue())
            .orElseThrow(() -> Refusals.notFound("Queue"));
    var extent =
        calls.read(
            SQL,
            tx ->
                tx.one(
                    "replay_extent",
                    Extent::of,
                    queueId,
                    order.group(),
                    order.signature(),
                    order.before(),
                    limit,
                    order.errorContains()));
    var job = ReplayJob.begin(tenant, queueId, order, extent.orElse(Extent.NONE));
    if (!allGroups && job.isRunning()) {
      new Bystanders(calls).requireNone(job);
    }
    // A term that ended without a response may have written the job.
    return inTurn(
        tenant, writer -> find(tenant, job.id()).orElseGet(() -> admit(writer, job, caps)));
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
    var passed = job.progress().passed();
    var last = job.extent().last();
    Tx.Row<Letter> letter = row -> letter(writer, order.destination(), row);
    var letters =
        calls.read(
            SQL,
            tx ->
                tx.list(
                    "replay_letters",
                    letter,
                    job.queueId(),
                    order.group(),
                    order.signature(),
                    passed.failedAt(),
                    passed.id(),
                    last.failedAt(),
                    last.id(),
                    Math.min(lettersMax, job.remaining()),
                    STEP_BYTES_MAX,
                    order.errorContains()));
    return writer.step(letters.isEmpty() ? job.ended(State.DONE, null) : job, letters);
  }

  private static Letter letter(DeadLetterCalls writer, String queue, ResultSet row)
      throws SQLException {
    var mark = ReplayJob.Mark.of(row, "");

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
    return calls.inOneTerm(
        term -> {
          var writer = new DeadLetterCalls(term);
          return writer.inTurn(tenant, () -> change.apply(writer));
        });
  }
}
