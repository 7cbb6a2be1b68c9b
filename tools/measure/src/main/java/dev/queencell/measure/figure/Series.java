package dev.queencell.measure.figure;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * One data series of a chart: a line, an area or a row of bars.
 *
 * @param name what it shows, for legend and hover
 * @param colour a role of the palette, such as {@code pg} or {@code p99}
 * @param dots its values; the line has a gap at NaN
 */
public record Series(String name, String colour, Mark mark, @JsonProperty("data") List<Dot> dots) {
  /** How a chart's data series is drawn. */
  public enum Mark {
    LINE,
    /** Stacked on the areas before it. */
    AREA,
    /** Stacked on the bars before it. */
    BAR,
    /** A line with a mark on every point, for few of them. */
    DOTS,
    /** Every point marked, none joined. */
    SCATTER,
    /** A bound, dashed, with its name on it. */
    LIMIT
  }

  /** One data point of a chart; {@code y} is NaN for an unknown value. */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  public record Dot(double x, double y) {}
}
