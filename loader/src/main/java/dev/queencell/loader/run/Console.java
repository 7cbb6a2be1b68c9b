package dev.queencell.loader.run;

import dev.queencell.loader.measure.Meter;
import dev.queencell.loader.measure.Template;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.node.ObjectNode;

/**
 * Prints a load run's progress: on a terminal one live line that is overwritten, elsewhere one
 * plain line per report interval. Plain lines are kept for the run's result file. Used by one
 * thread.
 */
public final class Console {
  private static final int LINES_MAX = 20_000;

  /** To the line's beginning, and a text that is too long for the terminal stays in its line. */
  private static final String LIVE_BEGIN = "\r\u001b[?7l";

  /** The rest of the line is blank, and texts wrap again. */
  private static final String LIVE_END = "\u001b[K\u001b[?7h";

  private static final String INTERVAL =
      "{seconds:6.0f}s offered {rate/offered:.0f}/s accepted {rate/accepted:.0f}/s"
          + " delivered {rate/delivered:.0f}/s shed {rate/shed:.0f}/s open {open}"
          + " inflight {inFlight} push-p99 {pushP99Ms:.1f}ms e2e-p99 {endToEndP99Ms:.1f}ms"
          + " errors {errors} | loader {loaderCores:.2f} cores, late-p99 {latenessP99Ms:.1f}ms";
  private static final String RATES =
      " in {rate/accepted:.0f}/s out {rate/delivered:.0f}/s p99 {endToEndP99Ms:.1f}ms";
  private static final String TOTALS =
      " pushed {accepted} delivered {delivered} lag {open} shed {shed} errors {errors}";

  private final PrintStream out;
  private final boolean terminal;
  private final List<String> lines = new ArrayList<>();
  private String lastRates = "";

  public Console(PrintStream out, boolean terminal) {
    this.out = out;
    this.terminal = terminal;
  }

  public boolean isTerminal() {
    return terminal;
  }

  /** Prints a line and keeps it. */
  public void line(String text) {
    if (terminal) {
      out.print("\r\u001b[K");
    }
    out.println(text);
    out.flush();
    keep(text);
  }

  private void keep(String text) {
    if (lines.size() < LINES_MAX) {
      lines.add(text);
    }
  }

  /** A report interval: a plain line, or only kept when there is a live line. */
  public void interval(ObjectNode row, long open) {
    lastRates = Template.fill(row, RATES);
    var text = Template.fill(row.put("open", open), INTERVAL);
    if (terminal) {
      keep(text);
    } else {
      line(text);
    }
  }

  /**
   * The live line; nothing where there is no terminal. Rates and latency are the last interval's.
   *
   * @param total length of the load in s; 0 for no end
   */
  public void live(String phase, double seconds, int total, Meter meter, long open) {
    if (terminal) {
      var time = " " + Math.round(seconds) + (total > 0 ? "/" + total : "") + "s";
      var totals = meter.total.json().put("open", open).put("errors", meter.errorCount());
      out.print(LIVE_BEGIN + phase + time + lastRates + Template.fill(totals, TOTALS) + LIVE_END);
      out.flush();
    }
  }

  /** Everything printed so far, except live lines. */
  public List<String> lines() {
    return lines;
  }
}
