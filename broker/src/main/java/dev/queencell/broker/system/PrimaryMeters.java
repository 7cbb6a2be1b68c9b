package dev.queencell.broker.system;

import dev.queencell.broker.engine.Engine;
import dev.queencell.http.sql.PrimaryStatus;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** The gauges of the database's primary. Thread-safe. */
final class PrimaryMeters {
  private final Engine engine;
  private final MeterRegistry registry;
  private final MultiGauge address;

  PrimaryMeters(Engine engine, MeterRegistry registry) {
    this.engine = engine;
    this.registry = registry;
    address =
        MultiGauge.builder("queencell.db.primary")
            .description("1 for the primary's address")
            .register(registry);
    gauge("queencell.db.timeline", "The primary's timeline", PrimaryStatus::timeline);
    gauge("queencell.db.replicas", "Replicas of the primary", PrimaryStatus::replicas);
    gauge(
        "queencell.db.synchronous",
        "1 while commits wait for a standby",
        primary -> primary.synchronous() ? 1 : 0);
    gauge(
        "queencell.db.last.switch.timestamp.seconds",
        "When a promotion was last followed",
        primary -> primary.lastSwitchAt() == null ? 0 : primary.lastSwitchAt().getEpochSecond());
    FunctionCounter.builder("queencell.db.switches", engine, e -> e.primary().switches())
        .description("Promotions followed")
        .register(registry);
  }

  /** Brings the label of the address up to date. */
  void refresh() {
    var now = engine.primary().address();
    if (now != null) {
      address.register(List.of(MultiGauge.Row.of(Tags.of("address", now), 1)));
    }
  }

  private void gauge(String name, String text, ToDoubleFunction<PrimaryStatus> value) {
    Gauge.builder(name, engine, e -> value.applyAsDouble(e.primary()))
        .description(text)
        .register(registry);
  }
}
