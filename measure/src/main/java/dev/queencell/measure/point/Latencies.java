package dev.queencell.measure.point;

import java.io.FileNotFoundException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.DataFormatException;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramLogReader;
import tools.jackson.databind.JsonNode;

/**
 * A run's histograms: those of each interval, from the {@code .hlog}, and those of the steady
 * window, from the record. All hold microseconds.
 *
 * @param startEpochMs when the load began; NaN when no log tells
 * @param intervals of one tag each, those of a tag in the order they were taken
 * @param steady by tag
 */
public record Latencies(double startEpochMs, List<Slice> intervals, Map<String, Histogram> steady) {
  /** From the scheduled instant to the first delivery. */
  public static final String END_TO_END = "end-to-end";

  /** From the scheduled instant to the answer. */
  public static final String PUSH = "push";

  /** From sending an acknowledgement to its answer. */
  public static final String ACK = "ack";

  /** A histogram takes some 100 KB; those of a long run's neighbours are added up. */
  private static final int SLICES_MAX = 200;

  static final Latencies NONE = new Latencies(Double.NaN, List.of(), Map.of());

  /** The histogram of an interval that ended so many seconds after the load began. */
  public record Slice(String tag, double endSeconds, Histogram histogram) {
    private Slice and(Slice next) {
      histogram.setAutoResize(true);
      histogram.add(next.histogram);
      return new Slice(tag, next.endSeconds, histogram);
    }
  }

  /** The intervals of one tag. */
  public List<Slice> of(String tag) {
    return intervals.stream().filter(slice -> slice.tag().equals(tag)).toList();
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
    var slices = new TreeMap<String, Thinning<Slice>>();
    try (var log = new HistogramLogReader(file.toFile())) {
      while (log.hasNext()) {
        // Null for a line that a crash cut short.
        if (log.nextIntervalHistogram() instanceof Histogram one && one.getTag() != null) {
          double base = log.getStartTimeSec() * 1000;
          double to = (one.getEndTimeStamp() - base) / 1000;
          slices
              .computeIfAbsent(one.getTag(), tag -> new Thinning<>(SLICES_MAX, Slice::and))
              .add(new Slice(one.getTag(), to, one));
        }
      }
      double start = log.getStartTimeSec() * 1000;
      var held = slices.values().stream().flatMap(one -> one.held().stream()).toList();
      return new Latencies(start > 0 ? start : Double.NaN, held, Map.of());
    }
  }
}
