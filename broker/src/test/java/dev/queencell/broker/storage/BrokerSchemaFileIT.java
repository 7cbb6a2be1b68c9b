package dev.queencell.broker.storage;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.testsupport.SchemaFile;
import dev.queencell.testsupport.TestDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class BrokerSchemaFileIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  @Test
  void theSchemaFileMatchesTheMigrationsAndDescribesEveryTable() throws Exception {
    SchemaFile.assertCurrent(DATABASE, "queen", getClass());
  }
}
