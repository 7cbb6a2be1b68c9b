package dev.queencell.client.spring;

import dev.queencell.client.QueenClient;
import dev.queencell.client.spring.OutboxTable.Backlog;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.sql.SQLException;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;

/**
 * Defines the {@link Outbox}, its health and its metrics. Only a connection tells whether the
 * database is a PostgreSQL, which no condition may open; so without one, these beans are null.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(JdbcTemplate.class)
class OutboxConfiguration {
  private static final String ENABLED = "queen.outbox-enabled";
  private static final String ROUTING =
      """
      the DataSource routes between databases, and the outbox sends only the jobs that are stored \
      in the default one. If that is the primary and the others are its replicas, set \
      queen.outbox-enabled=true. If transactions write to several databases or schemas, such as \
      one for each customer, set queen.outbox-enabled=false\
      """;

  /** After the migrations, which refuse a schema that is not empty at their first run. */
  @Bean(Outbox.BEAN)
  @DependsOnDatabaseInitialization
  @Nullable Outbox queenOutbox(
      ObjectProvider<DataSource> sources,
      TransactionTracker transactions,
      ConfigurableApplicationContext context,
      QueenClient client,
      Declarations declarations,
      QueenProperties properties) {
    var bean = properties.outboxEnabled() ? sources.getIfUnique() : null;
    if (bean == null) {
      return null;
    }
    var source = DataSources.targetOf(bean);
    boolean isChosen = Binder.get(context.getEnvironment()).bind(ENABLED, Boolean.class).isBound();
    var schema = prepare(source, isChosen);
    return schema == null
        ? null
        : new Outbox(new OutboxTable(source), schema, transactions, context, client, declarations);
  }

  /** Returns the schema that has the table, or null if the database is no PostgreSQL. */
  private static @Nullable String prepare(DataSource source, boolean isChosen) {
    try (var connection = source.getConnection()) {
      if (!connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
        return null;
      }
      if (!isChosen && DataSources.unwrap(source, AbstractRoutingDataSource.class) != null) {
        throw new OutboxSchema.Refusal(ROUTING, null);
      }
      return OutboxTable.createIfMissing(connection);
    } catch (OutboxSchema.Refusal e) {
      throw e;
    } catch (SQLException | RuntimeException e) {
      throw new IllegalStateException(
          "the outbox can't be opened; to start without it, set queen.outbox-enabled=false: " + e,
          e);
    }
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static TransactionTracker queenTransactionTracker() {
    return new TransactionTracker();
  }

  /** Only a singleton's name stands for its sender after a restart. */
  @Bean
  static BeanPostProcessor queenOutboxUsers(
      ConfigurableListableBeanFactory beans,
      ObjectProvider<Outbox> outbox,
      TransactionTracker transactions) {
    return new BeanPostProcessor() {
      @Override
      public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof QueenTemplate template
            && beans.containsBean(name)
            && beans.isSingleton(name)) {
          template.use(outbox, name);
        }
        if (bean instanceof AbstractPlatformTransactionManager manager) {
          transactions.track(manager);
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
      return outbox == null ? null : new OutboxHealth(outbox.watch());
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  static class Metrics {
    @Bean
    MeterBinder queenOutboxMetrics(ObjectProvider<Outbox> outboxes) {
      return registry ->
          outboxes.ifAvailable(outbox -> {
            Gauge.builder("queen.outbox.waiting", lastRead(outbox, Backlog::waiting))
                .description("Jobs that are committed, and not yet sent")
                .register(registry);
            Gauge.builder("queen.outbox.age", lastRead(outbox, Backlog::ageSeconds))
                .description("How long the oldest of the waiting jobs has waited")
                .baseUnit("seconds")
                .register(registry);
            Gauge.builder("queen.outbox.set.aside", lastRead(outbox, Backlog::setAside))
                .description("Jobs that the cell refuses until they are changed")
                .register(registry);
          });
    }

    private static Supplier<Number> lastRead(Outbox outbox, ToDoubleFunction<Backlog> figure) {
      return () -> {
        var read = outbox.watch().backlog();
        return read == null ? Double.NaN : figure.applyAsDouble(read);
      };
    }
  }
}
