package dev.queencell.client.junit;

import dev.queencell.client.QueenClient;
import java.util.Arrays;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * The JUnit extension behind {@link QueenTest}, which injects a client or a tenant as a test's
 * parameter. A test shares its tenant with its {@code BeforeEach} and {@code AfterEach} methods.
 */
public final class QueenExtension implements BeforeAllCallback, ParameterResolver {
  private static final String SPRING =
      "org.springframework.test.context.junit.jupiter.SpringExtension";

  /** Starts the broker here, where no test's time-out runs yet. */
  @Override
  public void beforeAll(ExtensionContext context) {
    TestBroker.shared();
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    var type = parameter.getParameter().getType();
    // An annotated parameter, such as an autowired one, is another extension's.
    return (type == QueenClient.class || type == TestTenant.class)
        && parameter.getParameter().getAnnotations().length == 0;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    var tenant = isSpringTest(context) ? SpringTenants.of(context) : tenantOf(context);
    return parameter.getParameter().getType() == TestTenant.class ? tenant : tenant.client();
  }

  /** The key holds the context's id, since a store also shows what its parents hold. */
  private static TestTenant tenantOf(ExtensionContext context) {
    var store = context.getStore(ExtensionContext.Namespace.create(QueenExtension.class));
    var tenant = store.get(context.getUniqueId(), TestTenant.class);
    if (tenant == null) {
      tenant = TestTenant.fresh();
      store.put(context.getUniqueId(), tenant);
    }
    return tenant;
  }

  private static boolean isSpringTest(ExtensionContext context) {
    boolean annotated =
        AnnotationSupport.findRepeatableAnnotations(context.getTestClass(), ExtendWith.class)
            .stream()
            .flatMap(extensions -> Arrays.stream(extensions.value()))
            .anyMatch(extension -> extension.getName().equals(SPRING));
    return annotated || context.getParent().filter(QueenExtension::isSpringTest).isPresent();
  }
}
