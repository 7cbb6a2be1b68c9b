package workerbench;

import dev.queencell.client.Consumption;
import dev.queencell.client.NewMessage;
import dev.queencell.client.QueenClient;
import java.util.List;
import java.util.function.Consumer;

/** The cell's Java library. */
class QueenCell implements Library {
  private final QueenClient queen = QueenClient.fromEnvironment();

  @Override
  public void fill(String queue, List<Job> jobs, int partitions) {
    queen.sendAll(jobs.stream().map(job -> message(queue, job, partitions)).toList());
  }

  private static NewMessage message(String queue, Job job, int partitions) {
    return NewMessage.of(queue, job)
        .partition(partitions == 0 ? null : "p" + job.id() % partitions);
  }

  @Override
  public void send(String queue, Job job) {
    queen.send(queue, job);
  }

  @Override
  public Stop work(String queue, int concurrency, Consumer<Job> handler) {
    var defaults = Consumption.Settings.of(queue, "workers");
    var settings = concurrency == 0 ? defaults : defaults.withThreads(concurrency);
    return queen.work(settings, Job.class, job -> handler.accept(job.payload()))::close;
  }
}
