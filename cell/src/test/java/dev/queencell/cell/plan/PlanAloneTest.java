package dev.queencell.cell.plan;

import static dev.queencell.cell.plan.Budget.MIB;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** Tests the resource budget of a service that runs in a container of its own. */
class PlanAloneTest {
  @Test
  void aServiceUsesMostOfItsContainerAndNeverAll() {
    for (long bytes = 320 * MIB; bytes <= 16_384 * MIB; bytes += 64 * MIB) {
      var plan = JvmPlan.alone("broker", new Budget.Host(3, bytes), false);
      assertTrue(plan.ceilingBytes() > bytes * 0.7 && plan.ceilingBytes() < bytes * 0.9);
      assertTrue(plan.heapBytes() >= 128 * MIB, plan::toString);
      assertEquals(3, plan.processors());
    }
  }

  @Test
  void aContainerThatIsTooSmallIsRefused() {
    var small = new Budget.Host(1, 128 * MIB);
    assertEquals(
        "proxy may use 128 MiB here; it needs a memory limit of 320 MiB or more",
        assertThrows(IllegalArgumentException.class, () -> JvmPlan.alone("proxy", small, false))
            .getMessage());
  }

  @Test
  void aProxyWithTlsLeavesMemoryForItsNativeSessions() {
    var host = new Budget.Host(1, 512L << 20);
    var plan = JvmPlan.alone("proxy", host, true);
    assertTrue(plan.ceilingBytes() + plan.nativeTlsBytes() <= 0.8 * host.memoryBytes());
  }
}
