package dev.queencell.client.junit;

import java.util.HashMap;
import java.util.List;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import org.springframework.test.context.support.AbstractTestExecutionListener;
import org.springframework.test.context.support.DependencyInjectionTestExecutionListener;

/**
 * Connects the application of a Spring test with {@link QueenTest} to a fresh tenant, and closes
 * the application after each test. Only Spring loads this class, by {@code spring.factories}.
 */
public final class SpringTenants extends AbstractTestExecutionListener
    implements ContextCustomizerFactory {
  /** Early, so that the application is closed after the other listeners have used it. */
  private static final int ORDER = 1_400;

  static TestTenant of(ExtensionContext context) {
    var environment = SpringExtension.getApplicationContext(context).getEnvironment();
    return new TestTenant(environment.getRequiredProperty("queen.tenant"));
  }

  @Override
  public ContextCustomizer createContextCustomizer(
      Class<?> test, List<ContextConfigurationAttributes> attributes) {
    return TestContextAnnotationUtils.hasAnnotation(test, QueenTest.class)
        ? new FreshTenant()
        : null;
  }

  @Override
  public void afterTestMethod(TestContext context) {
    if (TestContextAnnotationUtils.hasAnnotation(context.getTestClass(), QueenTest.class)) {
      context.markApplicationContextDirty(null);
      context.setAttribute(
          DependencyInjectionTestExecutionListener.REINJECT_DEPENDENCIES_ATTRIBUTE, true);
    }
  }

  @Override
  public int getOrder() {
    return ORDER;
  }

  private record FreshTenant() implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      var properties = new HashMap<String, Object>();
      TestTenant.fresh().properties((name, value) -> properties.put(name, value.get()));
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("queenTest", properties));
    }
  }
}
