package dev.queencell.broker.api.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class TenancyTest {
  @Test
  void aKeyWithGrantsUsesTheBudgetsOfItsOwnTenant() {
    var tenant = new UUID(7, 7);
    var tenancy = new Tenancy(true, (_, _) -> {});

    assertEquals(tenant, tenancy.named(tenant + ";Z3JhbnRz"));
    assertEquals(Tenancy.DEFAULT_TENANT, tenancy.named(tenant + ",Z3JhbnRz"));
  }
}
