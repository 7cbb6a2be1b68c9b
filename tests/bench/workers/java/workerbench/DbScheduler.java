package workerbench;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.SchedulerClient;
import com.github.kagkarlsson.scheduler.task.TaskInstance;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;

/** Tuned, db-scheduler locks many jobs in one statement, as its manual advises for a high rate. */
final class DbScheduler implements Library {
  private static final String TABLE =
      """
      CREATE TABLE IF NOT EXISTS scheduled_tasks (
        task_name text, task_instance text, task_data bytea, execution_time timestamptz NOT NULL,
        picked boolean NOT NULL, picked_by text, last_success timestamptz, last_failure timestamptz,
        consecutive_failures int, last_heartbeat timestamptz, version bigint NOT NULL,
        priority smallint, PRIMARY KEY (task_name, task_instance));
      CREATE INDEX IF NOT EXISTS due ON scheduled_tasks (execution_time);
      CREATE INDEX IF NOT EXISTS alive ON scheduled_tasks (last_heartbeat)
      """;

  private final HikariDataSource database = new HikariDataSource();
  private final SchedulerClient client;
  private final boolean isTuned;

  DbScheduler(boolean isTuned) throws SQLException {
    this.isTuned = isTuned;
    database.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + System.getenv("PEER_PORT") + "/postgres");
    database.setUsername("peers");
    database.setPassword(System.getenv("PEER_PASSWORD"));
    database.setMaximumPoolSize(isTuned ? 24 : 10);
    execute(TABLE);
    client = SchedulerClient.Builder.create(database).build();
  }

  private void execute(String sql) throws SQLException {
    try (var connection = database.getConnection();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private static TaskInstance<?> instance(String queue, Job job) {
    return new TaskInstance<>(queue, Integer.toString(job.id()), job);
  }

  @Override
  public void fill(String queue, List<Job> jobs, int partitions) {
    var instances = jobs.stream().<TaskInstance<?>>map(job -> instance(queue, job)).toList();
    client.scheduleBatch(instances, Instant.now());
  }

  @Override
  public void send(String queue, Job job) {
    client.scheduleIfNotExists(instance(queue, job), Instant.now());
  }

  @Override
  public Stop work(String queue, int concurrency, Consumer<Job> handler) throws SQLException {
    execute("VACUUM ANALYZE scheduled_tasks");
    var task = Tasks.oneTime(queue, Job.class).execute((job, _) -> handler.accept(job.getData()));
    var builder = Scheduler.create(database, task);
    if (concurrency > 0) {
      builder.threads(concurrency).pollingInterval(Duration.ofMillis(100));
    }
    var scheduler = (isTuned ? builder.pollUsingLockAndFetch(2.0, 6.0) : builder).build();
    scheduler.start();
    return scheduler::stop;
  }
}
