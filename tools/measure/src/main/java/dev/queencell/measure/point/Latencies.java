package dev.queencell.measure.point;

import java.io.FileNotFoundException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.DataFormatException;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramLogReader;
import tools.jackson.databind.JsonNode;

/**
 * A benchmark run's latency histograms: those of each interval, from the {@code .hlog}, and those
 * of the measured period, from the loader's JSON record. All hold microseconds.
 *
 * @param startEpochMs when the load began; NaN when no log has it
 * @param intervals the end-to-end latencies, in the order they were taken
 * @param steady those of the measured period, by kind of latency
 */
public record Latencies(double startEpochMs, List<Slice> intervals, Map<String, Histogram> steady) {
  /** From the scheduled instant to the first delivery. */
  public static final String END_TO_END = "end-to-end";

  /** The same for side A of a paired run. */
  public static final String END_TO_END_A = "end-to-end-a";

  /** The same for side B. */
  public static final String END_TO_END_B = "end-to-end-b";

  /** From the scheduled instant to the response. */
  public static final String PUSH = "push";

  /** From sending an acknowledgement to its response. */
  public static final String ACK = "ack";

  /** A histogram takes some 100 KB, so adjacent ones of a long run are added up. */
  private static final int SLICES_MAX = 200;

  static final Latencies NONE = new Latencies(Double.NaN, List.of(), Map.of());

  /** The latency histogram of one interval, which ended {@code endSeconds} after the load began. */
  public record Slice(double endSeconds, Histogram histogram) {
    private Slice and(Slice next) {
      histogram.setAutoResize(true);
      histogram.add(next.histogram);
      return new Slice(next.endSeconds, histogram);
    }
  }

  Latencies withSteady(JsonNode histograms) throws DataFormatException {
    var byTag = new LinkedHashMap<String, Histogram>();
    for (var one : histograms.properties()) {
      var bytes = ByteBuffer.wrap(Base64.getDecoder().decode(one.getValue().asString()));
      byTag.put(one.getKey(), Histogram.decodeFromCompressedByteBuffer(bytes, 0));
    }
    return new Latencies(startEpochMs, intervals, byTag);
  }

  static Latencies readLog(Path file) throws FileNotFoundException {
    var slices = new Thinning<>(SLICES_MAX, Slice::and);
    try (var log = new HistogramLogReader(file.toFile())) {
      while (log.hasNext()) {
        // Null for a line that a crash cut short.
        if (log.nextIntervalHistogram() instanceof Histogram one
            && END_TO_END.equals(one.getTag())) {
          double base = log.getStartTimeSec() * 1000;
          slices.add(new Slice((one.getEndTimeStamp() - base) / 1000, one));
        }
      }
      double start = log.getStartTimeSec() * 1000;
      return new Latencies(start > 0 ? start : Double.NaN, slices.held(), Map.of());
    }
  }
}
