package dev.queencell.state;

import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.state.store.Database;
import dev.queencell.testsupport.TestDatabase;

/** Databases that are cloned from one migrated template, so that no test pays for migrations. */
public final class StateSchema {
  private StateSchema() {}

  public static TestDatabase migrated() {
    return TestDatabase.migrated("state", StateSchema::migrate);
  }

  private static void migrate(String url, String user, String password) {
    Database.open(new DatabaseAddress(url, user, password)).close();
  }
}
