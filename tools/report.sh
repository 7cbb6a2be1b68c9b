#!/usr/bin/env bash
# One page about measured points: what passed, what limited them, and what the cell did meanwhile.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: tools/report.sh [--out FILE.html] [--title TEXT] [--markdown] DIR…

Reads every measured point in the folders (the output of runpt.sh, tools/ceiling.sh and the like) and
writes one self-contained HTML page. Points at several rates are plotted against the rate; points at one
rate through the proxy and at the broker are compared round by round, if they differ in nothing else.

  --out FILE.html  default: report.html in the first DIR
  --title TEXT     default: the folders' names
  --markdown       also FILE.md, for a pull request

A gap in a line, a dashed frame and a dash in a table mean unknown, not 0. A ring marks a step that did
not pass, and time outside the steady window is shaded. A difference that changes its sign between rounds
is noise. In a long run, adjacent samples are merged: counts are summed, histograms combined, and other
values show their maximum. With more than 12 points, the charts over time are left out.

Exits 0 with a report, whatever the points' verdicts; 1 when a folder holds no point or a file can't
be written; 2 for a wrong command line.

Example: tools/report.sh --markdown out
END
}

take_help 'out= title= markdown' "$@"
find_jdk
need_built measure
exec "$JAVA" "${CELL_JVM[@]}" -Xmx512m -cp "$(jar_path measure)" dev.queencell.measure.ReportMain "$@"
