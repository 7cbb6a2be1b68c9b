package dev.queencell.enginebench;

import java.util.List;
import java.util.stream.IntStream;

/** The four workloads for which Queen MQ has published a rate, each with that rate. */
enum Workload {
  /** Pushes of 100 messages, popped with auto-ack. */
  AUTO(1_000_000, 100, new Pops(850, 1_000, 10)),
  /** The same with leases. A consumer pops again while its acknowledgement is in flight. */
  ACK(600_000, 200, new Pops(600, 500, 1)),
  /** The same over a moving window of partitions, which are created during the run. */
  ROTATING(200_000, 1_000_000, new Pops(300, 1_000, 10)),
  /**
   * Single events in two flows. In each, one group forwards the events in order to a second queue,
   * which five groups consume. Every consumer works on a partition before it acknowledges.
   */
  PIPELINE(25_000, 1_000, new Pops(64, 100, 10));

  private static final int PUSH_MESSAGES = 100;
  private static final int FLOWS = 2;
  private static final int FAN_OUT = 5;
  private static final int WINDOW_PARTITIONS = 1_000;
  private static final int PUSHES_PER_VISIT = 2;

  /**
   * How a consumer group pops.
   *
   * @param consumers pops in flight
   * @param batch messages of a pop, at most
   * @param partitions partitions of a pop, at most
   */
  record Pops(int consumers, int batch, int partitions) {}

  final int ratePerSec;
  final int partitions;

  @SuppressWarnings("ImmutableEnumChecker") // a record of numbers
  final Pops pops;

  Workload(int ratePerSec, int partitions, Pops pops) {
    this.ratePerSec = ratePerSec;
    this.partitions = partitions;
    this.pops = pops;
  }

  /** What the rate counts. */
  String unit() {
    return this == PIPELINE ? "events" : "messages";
  }

  int pushMessages() {
    return this == PIPELINE ? 1 : PUSH_MESSAGES;
  }

  /** The queues that the producer pushes to, in turn. */
  List<String> inputs() {
    return IntStream.range(0, this == PIPELINE ? FLOWS : 1).mapToObj(i -> "input-" + i).toList();
  }

  /** The number of groups at which a message ends. */
  int fanOut() {
    return this == PIPELINE ? FAN_OUT : 1;
  }

  /** The partition of a queue's push with this number, counted from 0. */
  int partitionOf(long push, int partitionCount) {
    long windowStart = push / (PUSHES_PER_VISIT * WINDOW_PARTITIONS) * WINDOW_PARTITIONS;
    long place = this == ROTATING ? windowStart + push % WINDOW_PARTITIONS : push;
    return (int) (place % partitionCount);
  }
}
