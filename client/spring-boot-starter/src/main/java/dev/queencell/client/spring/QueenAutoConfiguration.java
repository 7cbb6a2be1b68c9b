package dev.queencell.client.spring;

import dev.queencell.client.Codec;
import dev.queencell.client.QueenClient;
import dev.queencell.client.QueenObservations;
import dev.queencell.client.QueenTransport;
import io.micrometer.observation.ObservationRegistry;
import java.io.IOException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpEntity;
import tools.jackson.databind.json.JsonMapper;

/**
 * The Spring Boot auto-configuration that defines the starter's beans. The application's own
 * transport, client, payload codecs or template bean replaces the starter's.
 */
@AutoConfiguration
@EnableConfigurationProperties(QueenProperties.class)
@Import(OutboxConfiguration.class)
public class QueenAutoConfiguration {
  static final String HEALTH_ENABLED = "management.health.queen.enabled";
  private static final String TARGET_SECRET = "queen.target-secret";

  /** Lazy, so that an application with a client of its own needs no URL. */
  @Bean
  @Lazy
  @ConditionalOnMissingBean
  QueenTransport queenTransport(QueenProperties properties)
      throws IOException, CertificateException {
    if (properties.url() == null) {
      throw new IllegalStateException(
          "queen.url is not set; it takes the URL of the cell's proxy, also as QUEEN_URL");
    }
    var options =
        new QueenTransport.Options(
            properties.connectionsMax(),
            properties.connectTimeout().toMillis(),
            properties.responseTimeout().toMillis());
    List<Certificate> trusted = List.of();
    if (properties.trustedCertificates() != null) {
      try (var pem = properties.trustedCertificates().getInputStream()) {
        trusted = List.copyOf(CertificateFactory.getInstance("X.509").generateCertificates(pem));
      }
    }
    return new QueenTransport(properties.url(), options, trusted);
  }

  @Bean
  @ConditionalOnMissingBean
  QueenClient queenClient(
      QueenTransport transport,
      QueenProperties properties,
      PayloadCodecs codecs,
      ObjectProvider<ObservationRegistry> registries) {
    var client = transport.client(properties.caller()).withCodecs(codecs::ofObjects);
    var registry = registries.getIfUnique();
    return registry == null ? client : QueenObservations.observe(client, registry);
  }

  /** The application's mapper if it has one, and else the library's. */
  @Bean
  @ConditionalOnMissingBean
  PayloadCodecs queenPayloadCodecs(ObjectProvider<JsonMapper> mappers) {
    var mapper = mappers.getIfUnique();
    return mapper == null ? Codec::json : type -> Codec.json(mapper, type);
  }

  @Bean
  @ConditionalOnMissingBean
  QueenTemplate queenTemplate(QueenClient client, PayloadCodecs codecs, Declarations declarations) {
    return new QueenTemplate(client, codecs, declarations::await);
  }

  @Bean
  Declarations queenQueueDeclarations(
      QueenClient client,
      PayloadCodecs codecs,
      ObjectProvider<QueenQueue> queues,
      ObjectProvider<QueenSchedule> schedules) {
    return new Declarations(client, codecs, queues, schedules);
  }

  @Bean
  StopDeadline queenStopDeadline() {
    return new StopDeadline();
  }

  @Bean
  QueenListeners queenListeners(
      ConfigurableListableBeanFactory beans,
      QueenClient client,
      PayloadCodecs codecs,
      Declarations declarations,
      StopDeadline deadline,
      ObjectProvider<Outbox> outbox,
      QueenProperties properties) {
    // Follow-ups go to their job's tenant, which may not be that of the application's template.
    var followUps = new QueenTemplate(client, codecs);
    followUps.use(outbox, "queenListeners");
    return new QueenListeners(
        beans, client, codecs, followUps, declarations, deadline, properties.listenersEnabled());
  }

  @Bean
  static LazyInitializationExcludeFilter queenEagerBeans() {
    return (name, definition, type) -> LazyListeners.hidesItsClass(definition, type);
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HttpEntity.class)
  @ConditionalOnProperty(TARGET_SECRET)
  static class Receiving {
    @Bean
    @ConditionalOnMissingBean
    QueenReceiver queenReceiver(Environment environment, PayloadCodecs codecs) {
      return new QueenReceiver(environment.getRequiredProperty(TARGET_SECRET), codecs);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  @ConditionalOnProperty(name = HEALTH_ENABLED, matchIfMissing = true)
  static class Monitoring {
    @Bean
    @ConditionalOnMissingBean(name = "queenHealthIndicator")
    HealthIndicator queenHealthIndicator(QueenClient client, QueenListeners listeners) {
      return new HealthCheck(client, listeners);
    }
  }
}
