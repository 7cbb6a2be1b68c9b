package dev.queencell.client;

import java.util.Objects;

/**
 * The identity with which requests are sent: an API key, a tenant and a host name. Many callers
 * share one {@link QueenTransport}.
 *
 * @param apiKey sent as {@code Authorization: Bearer}; empty sends none
 * @param tenant broker tenant UUID, sent as {@code x-queen-tenant}; empty sends none. Only a broker
 *     that is reached directly reads it; the proxy overwrites it
 * @param host value of the {@code Host} header, for a proxy that routes on the host label; empty
 *     sends the address that is connected to
 */
public record Caller(String apiKey, String tenant, String host) {
  /** Sends no identity: a broker without tenancy. */
  public static final Caller ANONYMOUS = new Caller("", "", "");

  public Caller {
    apiKey = unquoted(Objects.requireNonNull(apiKey, "apiKey")).replaceFirst("^(?i)Bearer +", "");
    Objects.requireNonNull(tenant, "tenant");
    Objects.requireNonNull(host, "host");
  }

  /** A pasted value without the whitespace and quotes around it. */
  static String unquoted(String pasted) {
    return pasted.strip().replaceFirst("^([\"'])(.*)\\1$", "$2").strip();
  }

  /** A tenant's API key, for the proxy. */
  public static Caller withApiKey(String apiKey) {
    return new Caller(apiKey, "", "");
  }

  /** A broker tenant, for a broker with the tenancy header switched on. */
  public static Caller withTenant(String tenant) {
    return new Caller("", tenant, "");
  }

  /** The same caller, routed by this {@code Host} header. */
  public Caller atHost(String newHost) {
    return new Caller(apiKey, tenant, newHost);
  }

  @Override
  public String toString() {
    return "Caller[apiKey=%s, tenant=%s, host=%s]"
        .formatted(apiKey.isEmpty() ? "" : "(hidden)", tenant, host);
  }
}
