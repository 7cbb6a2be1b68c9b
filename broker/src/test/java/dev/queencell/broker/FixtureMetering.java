package dev.queencell.broker;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.Metering;
import java.util.List;
import java.util.Map;

/** A fake source of engine metrics, which reports the values that a test sets. */
public final class FixtureMetering implements Metering {
  public volatile Map<String, TenantCounts> tenants = Map.of();
  public volatile List<QueueDepth> deadLetters = List.of();
  public volatile LastMinute lastMinute = new LastMinute(-1, List.of());

  @Override
  public Commands commands(CommandKind kind) {
    long n = 1L + List.of(CommandKind.values()).indexOf(kind);
    return new Commands(n, 10 * n, n * 500_000_000L, 100 * n, 1_000 * n, 10_000 * n, 0, 0);
  }

  @Override
  public List<QueueDepth> deadLetters() {
    return deadLetters;
  }

  @Override
  public Autopilot autopilot(boolean applied) {
    return applied ? new Autopilot(3, 12) : new Autopilot(4, 20);
  }

  @Override
  public Map<String, TenantCounts> tenants() {
    return tenants;
  }

  @Override
  public LastMinute lastMinute() {
    return lastMinute;
  }

  @Override
  public Sessions sessions() {
    return new Sessions(5, 2);
  }

  @Override
  public Server server() {
    return new Server("18.0", Map.of("fsync", "on"));
  }
}
