package dev.queencell.broker.engine;

import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The samples from which a chart of some queues' total backlog over time is computed. The request's
 * thread adds them up, to spare the writer thread.
 */
public record BacklogChart(Set<Long> queueIds, List<Sample> samples, List<Gap> gaps) {
  /** One minute's backlogs of all loaded queues that had one. The arrays never change. */
  public record Sample(int number, int minute, long[] queueIds, long[] messages) {}

  /**
   * A queue's constant backlog during the samples in which its tenant was unloaded; the end is
   * exclusive.
   */
  public record Gap(int firstSample, int endSample, long queueId, long messages) {}

  /** The total backlog in each sampled minute since the epoch. */
  public SortedMap<Integer, Long> byMinute() {
    var totals = new TreeMap<Integer, Long>();
    samples.forEach(sample -> totals.put(sample.minute, totalOf(sample)));
    return totals;
  }

  private long totalOf(Sample sample) {
    long total = 0;
    for (int i = 0; i < sample.queueIds.length; i++) {
      total += queueIds.contains(sample.queueIds[i]) ? sample.messages[i] : 0;
    }
    for (var gap : gaps) {
      boolean covers = gap.firstSample <= sample.number && sample.number < gap.endSample;
      total += covers && queueIds.contains(gap.queueId) ? gap.messages : 0;
    }
    return total;
  }
}
