#!/usr/bin/env bash
# Writes an HTML report of load tests: which passed, what limited them, and how the cell behaved meanwhile.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: tools/report.sh [--out FILE.html] [--title TEXT] [--markdown] DIR…

Reads the results of every load test (point) in the folders, as written by runpt.sh, tools/ceiling.sh and the
like, and writes one self-contained HTML page. Points at different rates are plotted against the rate. Points
that differ only in whether they went through the proxy or directly to the broker are compared round by round.

  --out FILE.html  the file to write (default: report.html in the first DIR)
  --title TEXT     the page's title (default: the folders' names)
  --markdown       also write FILE.md, for a pull request

How to read the report:
  - A gap in a line, a dashed frame, or a dash in a table means that the value is unknown, not 0.
  - A ring marks a step that did not pass.
  - Shading marks the time outside the steady window, that is, the ramp-up and the drain.
  - A difference that changes its sign between rounds is noise.
  - In a long run, adjacent samples are merged: counts are summed, histograms are combined, and other values
    show their maximum.
  - With more than 12 points, the charts over time are left out.

Exit codes: 0 the report was written, whatever the points' verdicts; 1 a folder holds no point, or a file
can't be written; 2 invalid command line.

Example: tools/report.sh --markdown out
END
}

take_help 'out= title= markdown' "$@"
find_jdk
need_built measure
exec "$JAVA" "${CELL_JVM[@]}" -Xmx512m -cp "$(jar_path measure)" dev.queencell.measure.ReportMain "$@"
