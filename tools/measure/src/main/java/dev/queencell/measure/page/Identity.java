package dev.queencell.measure.page;

import dev.queencell.measure.figure.Unit;
import dev.queencell.measure.point.Point;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The report's table of the builds, machine and settings that the benchmark runs used. A property
 * that is the same for all runs has one line; one that differs has a line for each value, with the
 * runs that had it.
 */
record Identity(List<Point> points, List<Line> lines) {
  private static final int COMMIT_SHOWN = 12;

  record Line(String name, String value, String points) {}

  static Table<Line> of(List<Point> points) {
    var identity = new Identity(points, new ArrayList<>());
    identity.add("loader", point -> build(point, "loader"));
    identity.add("broker", point -> build(point, "broker"));
    identity.add("proxy", point -> build(point, "proxy"));
    identity.add("JVM", point -> recorded(point, "/builds/broker/jvm"));
    identity.add("JVM flags of the broker", point -> flags(point, "broker"));
    identity.add("JVM flags of the loader", point -> flags(point, "loader"));
    identity.add("PostgreSQL", Identity::postgres);
    identity.add("kernel", Identity::kernel);
    identity.add("CPU", Identity::processor);
    identity.add(
        "memory of the machine", point -> Unit.BYTES.text(number(point, "/host/memoryBytes")));
    identity.add("one disk sync", Identity::diskSync);
    identity.add("caps in force", Identity::caps);
    identity.add("load average before", point -> shape(point, "machine", "load average before"));
    identity.add("loader’s configuration", point -> recorded(point, "/config"));
    return identity.table("what");
  }

  /** PostgreSQL's chosen settings, as the server had them in force. */
  static Table<Line> settings(List<Point> points) {
    var identity = new Identity(points, new ArrayList<>());
    var names = new TreeSet<String>();
    points.forEach(point -> names.addAll(point.shape().path("PostgreSQL").propertyNames()));
    names.remove("version");
    names.forEach(name -> identity.add(name, point -> shape(point, "PostgreSQL", name)));
    return identity.table("PostgreSQL setting");
  }

  private void add(String name, Function<Point, String> value) {
    var byValue = new LinkedHashMap<String, String>();
    for (var point : points) {
      byValue.merge(value.apply(point), point.label(), (some, next) -> some + ", " + next);
    }
    boolean same = byValue.size() == 1;
    byValue.forEach(
        (text, who) -> lines.add(new Line(name, Tables.known(text), same ? "all" : who)));
  }

  private Table<Line> table(String what) {
    return Table.of(lines)
        .text(what, Line::name)
        .text("value", Line::value)
        .text("points", Line::points);
  }

  /** The text at a JSON pointer into the loader's record; empty when there is none. */
  private static String recorded(Point point, String place) {
    return point.record().at(place).asString("");
  }

  private static String shape(Point point, String section, String name) {
    return point.shape().path(section).path(name).asString("");
  }

  private static double number(Point point, String place) {
    return point.record().at(place).asDouble(Double.NaN);
  }

  private static String build(Point point, String build) {
    var commit = recorded(point, "/builds/" + build + "/commit");
    var version = recorded(point, "/builds/" + build + "/version");
    var shown = commit.substring(0, Math.min(COMMIT_SHOWN, commit.length()));
    return commit.isEmpty() ? version : "%s, commit %s".formatted(version, shown);
  }

  private static String flags(Point point, String build) {
    var flags = point.record().at("/builds/" + build + "/jvmFlags");
    return flags.valueStream().map(flag -> flag.asString("")).collect(Collectors.joining(" "));
  }

  private static String postgres(Point point) {
    var version = recorded(point, "/builds/postgres/version");
    return version.isEmpty() ? point.sampler().path("postgres").asString("") : version;
  }

  private static String kernel(Point point) {
    var kernel = recorded(point, "/host/kernel");
    return kernel.isEmpty() ? shape(point, "machine", "kernel") : kernel;
  }

  private static String processor(Point point) {
    var model = recorded(point, "/host/cpuModel");
    var cores = point.record().at("/host/cores").asString("?");
    return model.isEmpty() ? "" : "%s × %s".formatted(cores, model);
  }

  private static String diskSync(Point point) {
    double ms = number(point, "/host/diskSync/medianMs");
    return Double.isFinite(ms) ? Unit.MS.text(ms) + " median" : "";
  }

  private static String caps(Point point) {
    var capped = point.summary().path("capped");
    if (!capped.booleanValue(false)) {
      return capped.isBoolean() ? "none" : "";
    }
    var by = point.sampler().path("cap").asString("");
    var cpus = Unit.CAP_CPUS.text(point.number("capCpus"));
    var memory = Unit.CAP_BYTES.text(point.number("capMemoryBytes"));
    return "%s, %s%s".formatted(cpus, memory, by.isEmpty() ? "" : ", by " + by);
  }
}
