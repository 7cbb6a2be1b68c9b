package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import java.nio.charset.StandardCharsets;
import java.time.YearMonth;
import java.time.ZoneOffset;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/**
 * Prints one month's usage of all tenants as CSV. On failure it prints nothing, so a partial file
 * never looks complete.
 */
@Command(name = "export")
final class UsageExport implements Runnable {
  @ParentCommand private Commands commands;

  @Option(names = "--month")
  private String month = YearMonth.now(ZoneOffset.UTC).toString();

  @Override
  public void run() {
    var csv = new StringBuilder();
    for (var after = ""; after != null; ) {
      var page = commands.plane.get("/usage?month=" + part(month) + after);
      csv.append(page.get("csv").stringValue());
      after = page.get("next_after").stringValueOpt().map(id -> "&after=" + id).orElse(null);
    }
    // The file is UTF-8 whatever the locale is.
    commands.out.writeBytes(csv.toString().getBytes(StandardCharsets.UTF_8));
    commands.out.flush();
  }
}
