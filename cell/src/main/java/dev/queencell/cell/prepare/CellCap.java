package dev.queencell.cell.prepare;

import dev.queencell.cell.cgroup.Caps;
import dev.queencell.cell.cgroup.Cgroups;
import dev.queencell.cell.cgroup.Detection;
import dev.queencell.cell.home.CellHome;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;

/**
 * The mechanism that enforces a queue installation's CPU and memory limits, which this class also
 * sets up.
 *
 * @param how systemd, cgroup or none
 * @param why the reason for that choice, for the user
 */
record CellCap(String how, String why) {
  /** Takes the cap that systemd has made, or makes one with control groups where that is wanted. */
  static CellCap make(CellHome home) {
    var wanted = home.get("CAP_WANTED");
    var caps = Caps.of(home.number("CELL_CPUS"), home.number("CELL_MEM"));
    var why = home.get("CAP_WHY");
    if (home.runsUnderSystemd()) {
      try {
        Detection.required().requireInForce(home.cgroup(), caps);
        return new CellCap("systemd", why);
      } catch (IllegalStateException e) {
        // A container may show systemd control groups that it can't write.
        why = "systemd accepted the caps, but " + e.getMessage();
        if (wanted.equals("systemd")) {
          throw new IllegalStateException(why, e);
        }
      }
    }
    if (wanted.equals("none")) {
      return new CellCap("none", "asked for");
    }
    var detection = Detection.here();
    if (detection.cgroups().isEmpty() && wanted.equals("cgroup")) {
      throw new IllegalStateException("--cap cgroup can't be used here: " + detection.reason());
    }
    detection.cgroups().ifPresent(cgroups -> create(home, cgroups, caps));
    return new CellCap(
        detection.cgroups().isPresent() ? "cgroup" : "none",
        why.isEmpty() ? detection.reason() : why + "; " + detection.reason());
  }

  /** A process joins its group before it becomes what it runs: the scripts need to know where. */
  private static void create(CellHome home, Cgroups cgroups, Caps caps) {
    var cell = home.get("SLICE");
    cgroups.create(cell, CellHome.UNITS, caps);
    var joinList = new ArrayList<String>();
    for (var unit : CellHome.UNITS) {
      cgroups.joinFiles(cell + "/" + unit).forEach(file -> joinList.add(unit + " " + file));
    }
    try {
      Files.write(home.folder().resolve("conf/cgroup.join"), joinList);
    } catch (IOException e) {
      throw new IllegalStateException("can't write the list of control groups: " + e, e);
    }
  }
}
