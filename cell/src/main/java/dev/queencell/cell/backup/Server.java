package dev.queencell.cell.backup;

import java.util.Locale;

/** One of the two PostgreSQL servers of a cell. Its {@link #name} begins its settings' names. */
public enum Server {
  /** The messages. */
  PG,
  /** The tenant state. */
  STATEPG;

  /** The name of its unit, its data directory and its files in a backup. */
  public String unit() {
    return name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return unit();
  }
}
