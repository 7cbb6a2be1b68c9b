package dev.queencell.client;

import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.SharedService;
import dev.queencell.testsupport.TestDatabase;

/** A real multi-tenant broker, shared by all tests that do not kill it. */
final class SharedBroker {
  static final SharedService<JavaProcess> OF_JVM =
      new SharedService<>(TestDatabase.empty(), SharedBroker::start);

  private SharedBroker() {}

  private static JavaProcess start(TestDatabase database) {
    return JavaProcess.ofClass("dev.queencell.broker.BrokerMain")
        // The port names the spool's folder, which a broker of another module's tests must not
        // share.
        .env("PORT", Integer.toString(Ports.free()))
        .env("QUEEN_ENCRYPTION_KEY", "ab".repeat(32))
        .on(database)
        .withTenants()
        .start();
  }
}
