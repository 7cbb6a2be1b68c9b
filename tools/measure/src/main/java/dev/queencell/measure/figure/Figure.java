package dev.queencell.measure.figure;

import java.util.ArrayList;
import java.util.List;

/**
 * One chart of a report: panes that are stacked over a shared x axis.
 *
 * @param id unique in a report; letters, digits, dots and dashes
 * @param title what it shows
 * @param subject the benchmark run that it is about; empty when it is about several
 * @param names the labels of the positions on a {@code NAMED} axis; else empty
 * @param steadyFrom start of the measured period on the axis; NaN when there is none
 */
public record Figure(
    String id,
    String title,
    String subject,
    Axis axis,
    List<String> names,
    double steadyFrom,
    double steadyTo,
    List<Pane> panes) {
  /** The quantity on a chart's x axis. */
  public enum Axis {
    /** Seconds since the load began. */
    SECONDS,
    /** Percentiles, by how many nines they have. */
    PERCENTILE,
    /** Messages per second that were offered. */
    OFFERED,
    /** Rounds of a comparison, from 1. */
    ROUND,
    /** Numbers of tenants. */
    TENANTS,
    /** Things without an order, each under its name. */
    NAMED
  }

  /**
   * One plot within a chart, with its own y axis.
   *
   * @param name the title above its scale
   * @param logarithmic for values that span orders of magnitude
   * @param height relative to the other panes
   */
  public record Pane(String name, Unit unit, boolean logarithmic, int height, List<Series> series) {
    Pane(String name, Unit unit, int height) {
      this(name, unit, false, height, new ArrayList<>());
    }

    static Pane ofLatency(String name, int height) {
      return new Pane(name, Unit.MS, true, height, new ArrayList<>());
    }

    /** Adds a series, unless it has nothing to draw. */
    void add(Series.Mark mark, String name, String colour, List<Series.Dot> dots) {
      if (dots.stream().anyMatch(dot -> Double.isFinite(dot.y()))) {
        series.add(new Series(name, colour, mark, dots));
      }
    }

    /** Adds a horizontal line for a limit, if that is known. */
    void limit(String name, double value) {
      add(Series.Mark.LIMIT, name, "limit", List.of(new Series.Dot(0, value)));
    }

    private boolean hasOnlyBounds() {
      return series.stream().allMatch(one -> one.mark() == Series.Mark.LIMIT);
    }
  }

  /** Leaves out the panes that have nothing to draw. */
  public Figure {
    panes = panes.stream().filter(pane -> !pane.hasOnlyBounds()).toList();
  }

  /** A figure without a steady window. */
  static Figure of(String id, String title, String subject, Axis axis, List<Pane> panes) {
    return new Figure(id, title, subject, axis, List.of(), Double.NaN, Double.NaN, panes);
  }

  /** A figure with a place for each name. */
  static Figure byName(String id, String title, List<String> names, List<Pane> panes) {
    return new Figure(id, title, "", Axis.NAMED, names, Double.NaN, Double.NaN, panes);
  }
}
