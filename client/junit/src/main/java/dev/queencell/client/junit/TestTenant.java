package dev.queencell.client.junit;

import dev.queencell.client.Caller;
import dev.queencell.client.QueenClient;
import java.net.URI;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * A tenant on the broker that all tests of this JVM share. It sees no queue, key or timer of
 * another tenant.
 *
 * @param id the value of the header {@code x-queen-tenant}
 */
public record TestTenant(String id) {
  /** A new, empty tenant. */
  public static TestTenant fresh() {
    return new TestTenant(UUID.randomUUID().toString());
  }

  /** The broker's address; the first call starts the broker. */
  public URI url() {
    return TestBroker.shared().url();
  }

  public Caller caller() {
    return Caller.withTenant(id);
  }

  /** A client that needs no closing. */
  public QueenClient client() {
    return TestBroker.shared().transport().client(caller());
  }

  /**
   * Sets the starter's properties; takes {@code registry::add} in a {@code DynamicPropertySource}.
   */
  public void properties(BiConsumer<String, Supplier<Object>> registry) {
    registry.accept("queen.url", () -> url().toString());
    registry.accept("queen.tenant", () -> id);
    registry.accept("queen.api-key", () -> "");
    registry.accept("queen.host", () -> "");
  }
}
