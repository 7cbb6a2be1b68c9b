package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.engine.VirtualClock;
import dev.queencell.broker.writer.tenant.Tenants;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests whether a broker that becomes active applies the stored limits, or those that it has seen
 * before.
 */
class InheritedLimitsTest {
  private static final UUID TENANT = new UUID(1, 1);
  private static final TenantLimits SEEN = TenantLimits.UNKNOWN.withPlan("free");
  private static final TenantLimits STORED = TenantLimits.UNKNOWN.withPlan("pro");

  private static TenantLimits after(Role role, TenantLimits stored) {
    var ownership = new Ownership(new VirtualClock(0, 0));
    ownership.nameLimits(TENANT, SEEN);
    ownership.become(role, null, null);
    var next = new Tenants();
    next.replaceLimits(TENANT, stored);
    next.inheritLimits(ownership.tenants());
    return next.limits(TENANT);
  }

  @Test
  void limitsThatWereNamedDuringAnOutageReplaceTheStoredOnes() {
    assertEquals(SEEN, after(Role.LOADING, STORED));
  }

  @Test
  void aFormerStandbyPrefersWhatTheOtherOwnerHasStored() {
    assertEquals(STORED, after(Role.STANDBY, STORED));
    assertEquals(SEEN, after(Role.STANDBY, TenantLimits.UNKNOWN));
  }
}
