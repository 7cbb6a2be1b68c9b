package dev.queencell.cell.plan;

import java.util.ArrayList;
import java.util.List;

/** Collects a process's settings, each with its reason, in the order in which they are printed. */
final class Settings {
  private final List<Setting> all = new ArrayList<>();

  void add(String name, Object value, String reason) {
    all.add(new Setting(name, value.toString(), reason));
  }

  /** Adds a flag that takes no value. */
  void add(String flag, String reason) {
    add(flag, "", reason);
  }

  List<Setting> toList() {
    return List.copyOf(all);
  }
}
