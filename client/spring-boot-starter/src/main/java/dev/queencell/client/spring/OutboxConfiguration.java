package dev.queencell.client.spring;

import dev.queencell.client.QueenClient;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Defines the {@link Outbox}, its health and its metrics. Only a connection tells whether the
 * database is a PostgreSQL, which no condition may open; so without one, these beans are null.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(JdbcTemplate.class)
class OutboxConfiguration {
  /** After the migrations, which refuse a schema that is not empty at their first run. */
  @Bean
  @DependsOnDatabaseInitialization
  @Nullable Outbox queenOutbox(
      ObjectProvider<DataSource> sources,
      ApplicationContext context,
      QueenClient client,
      Declarations declarations,
      QueenProperties properties)
      throws SQLException {
    var source = properties.outboxEnabled() ? sources.getIfUnique() : null;
    var table = source == null ? null : OutboxTable.open(source);
    return table == null ? null : new Outbox(table, context, client, declarations);
  }

  /** Only a singleton's name stands for its sender after a restart. */
  @Bean
  static BeanPostProcessor queenOutboxUsers(
      ConfigurableListableBeanFactory beans, ObjectProvider<Outbox> outbox) {
    return new BeanPostProcessor() {
      @Override
      public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof QueenTemplate template
            && beans.containsBean(name)
            && beans.isSingleton(name)) {
          template.use(outbox, name);
        }
        return bean;
      }
    };
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthContributor.class)
  @ConditionalOnProperty(name = QueenAutoConfiguration.HEALTH_ENABLED, matchIfMissing = true)
  static class Monitoring {
    @Bean
    @Nullable HealthContributor queenOutboxHealthIndicator(@Nullable Outbox outbox) {
      return outbox == null ? null : new OutboxHealth(outbox);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  static class Metrics {
    @Bean
    MeterBinder queenOutboxMetrics(ObjectProvider<Outbox> outboxes) {
      return registry ->
          outboxes.ifAvailable(outbox -> {
            Gauge.builder("queen.outbox.waiting", () -> outbox.backlog().waiting())
                .description("Jobs that are committed, and not yet sent")
                .register(registry);
            Gauge.builder("queen.outbox.age", () -> outbox.backlog().ageSeconds())
                .description("How long the oldest of the waiting jobs has waited")
                .baseUnit("seconds")
                .register(registry);
            Gauge.builder("queen.outbox.set.aside", () -> outbox.backlog().setAside())
                .description("Jobs that the cell refuses until they are changed")
                .register(registry);
          });
    }
  }
}
