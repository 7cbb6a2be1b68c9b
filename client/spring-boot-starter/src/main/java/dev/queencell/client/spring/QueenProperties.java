package dev.queencell.client.spring;

import dev.queencell.client.Caller;
import java.net.URI;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.io.Resource;

/**
 * The starter's configuration properties, with the prefix {@code queen}.
 *
 * @param url address of the proxy or the broker; required
 * @param apiKey tenant's API key, for the proxy
 * @param tenant tenant's UUID, for a broker that is reached directly
 * @param host value of the Host header, where it differs from the URL's
 * @param trustedCertificates PEM file of certificates to trust in place of the JDK's authorities
 * @param connectionsMax connections at once; each listener holds one while it waits
 * @param connectTimeout for making a connection
 * @param responseTimeout time without data from the server after which a request fails
 * @param listenersEnabled whether listener methods consume
 * @param outboxEnabled whether a transaction on PostgreSQL stores its sends in the table
 *     queen_outbox; else they follow its commit. Must be set if the DataSource routes between
 *     databases
 */
@ConfigurationProperties("queen")
public record QueenProperties(
    @Nullable URI url,
    @DefaultValue("") String apiKey,
    @DefaultValue("") String tenant,
    @DefaultValue("") String host,
    @Nullable Resource trustedCertificates,
    @DefaultValue("256") int connectionsMax,
    @DefaultValue("5s") Duration connectTimeout,
    @DefaultValue("30s") Duration responseTimeout,
    @DefaultValue("true") boolean listenersEnabled,
    @DefaultValue("true") boolean outboxEnabled) {

  Caller caller() {
    return new Caller(apiKey, tenant, host);
  }

  /** Leaves the key out. */
  @Override
  public String toString() {
    return "QueenProperties[url=" + url + ", " + caller() + "]";
  }
}
