package dev.queencell.platform.sql;

/** A later release has migrated the database. A service must not start on it, or try again. */
public final class NewerSchemaException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  /** Takes number and description of the database's last migration. */
  public NewerSchemaException(String version, String description) {
    super(
        ("the database is newer than this release, which lacks migration V%s (%s); run the newer"
                + " release, or restore a backup from before the upgrade")
            .formatted(version, description));
  }
}
