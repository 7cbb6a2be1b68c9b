package workerbench;

import java.util.List;
import java.util.function.Consumer;

/** What the benchmark needs of a job library. */
interface Library {
  /** Ends a worker, once its jobs are acknowledged. */
  interface Stop {
    void stop() throws Exception;
  }

  /** With 0 partitions, the jobs have no order. */
  void fill(String queue, List<Job> jobs, int partitions) throws Exception;

  void send(String queue, Job job) throws Exception;

  /** Starts a worker. A concurrency of 0 stands for the library's default. */
  Stop work(String queue, int concurrency, Consumer<Job> handler) throws Exception;
}
