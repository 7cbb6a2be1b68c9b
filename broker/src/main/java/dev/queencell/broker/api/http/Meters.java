package dev.queencell.broker.api.http;

import dev.queencell.platform.process.BudgetUse;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/**
 * Shorthand for registering Micrometer counters and gauges that read their value at each scrape.
 * Tags are given as alternating names and values.
 */
public record Meters(MeterRegistry registry) {
  public void counter(String name, String text, DoubleSupplier value, String... tags) {
    // The registry holds a meter's object weakly, so a supplier passed there would be collected.
    FunctionCounter.builder(name, registry, _ -> value.getAsDouble())
        .description(text)
        .tags(tags)
        .register(registry);
  }

  public void gauge(String name, String text, DoubleSupplier value, String... tags) {
    Gauge.builder(name, value::getAsDouble).description(text).tags(tags).register(registry);
  }

  /** Registers gauges for the usage and capacity of a budget that all tenants share. */
  public void budget(String name, Supplier<BudgetUse> use) {
    gauge(BudgetUse.USED, BudgetUse.USED_HELP, () -> use.get().used(), "budget", name);
    gauge(BudgetUse.CAPACITY, BudgetUse.CAPACITY_HELP, () -> use.get().capacity(), "budget", name);
  }

  public MultiGauge series(String name, String text) {
    return MultiGauge.builder(name).description(text).register(registry);
  }

  /** Registers a counter that the caller adds to. */
  public LongAdder adder(String name, String text, String... tags) {
    var count = new LongAdder();
    counter(name, text, count::sum, tags);
    return count;
  }
}
