package dev.queencell.state.store;

import dev.queencell.state.StateSchema;
import dev.queencell.testsupport.SchemaFile;
import dev.queencell.testsupport.TestDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class StateSchemaFileIT {
  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();

  @Test
  void theSchemaFileMatchesTheMigrationsAndDescribesEveryTable() throws Exception {
    SchemaFile.assertCurrent(DATABASE, "queen_proxy", getClass());
  }
}
