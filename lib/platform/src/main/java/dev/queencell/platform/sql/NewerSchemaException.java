package dev.queencell.platform.sql;

/**
 * Thrown when a later release has already migrated the database's schema. The service must neither
 * start nor retry.
 */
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
