package dev.queencell.platform.process;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;

/**
 * The used amount and the capacity of a resource that all tenants of a process share. Broker and
 * proxy export every such resource in the same two metrics, so that one alert covers all of them.
 */
public record BudgetUse(long used, long capacity) {
  public static final String USED = "queencell.budget.used";
  public static final String USED_HELP = "Used part of a budget that all tenants share";
  public static final String CAPACITY = "queencell.budget.capacity";
  public static final String CAPACITY_HELP = "The size of a budget that all tenants share";

  /**
   * The old generation after its last collection. The present use would count garbage, and a JVM
   * spends its time collecting once that generation is full, however empty the young one is.
   */
  public static BudgetUse ofHeap() {
    long usedBytes = 0;
    long capacityBytes = Runtime.getRuntime().maxMemory();
    for (var pool : ManagementFactory.getMemoryPoolMXBeans()) {
      // The pools of young objects take no such threshold.
      if (pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported()) {
        var collected = pool.getCollectionUsage();
        usedBytes += collected == null ? 0 : collected.getUsed();
        long maxBytes = pool.getUsage().getMax();
        capacityBytes = maxBytes > 0 ? maxBytes : capacityBytes;
      }
    }
    return new BudgetUse(usedBytes, capacityBytes);
  }
}
