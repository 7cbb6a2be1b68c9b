package dev.queencell.broker.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.HttpProblem;
import dev.queencell.testsupport.Await;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TenantSharesTest {
  private static final long MIB = 1 << 20;
  private static final long PATIENCE_MS = 60_000;
  private final TenantShares shares = new TenantShares(() -> 16 * MIB, "full");
  private final UUID heavy = UUID.randomUUID();
  private final UUID quiet = UUID.randomUUID();

  @Test
  void oneTenantGetsHalfAndLeavesCapacityForTheNext() {
    for (int i = 0; i < 8; i++) {
      shares.take(heavy, MIB, MIB);
    }
    assertEquals(429, assertThrows(HttpProblem.class, () -> shares.take(heavy, MIB, MIB)).status());
    assertEquals(0, shares.allowance(heavy));
    assertEquals(MIB, shares.allowance(quiet));
  }

  @Test
  void aTenantThatHoldsNothingGetsASmallResponseUntilTheBudgetIsOverdrawnByHalf() {
    var share = shares.open(heavy);
    share.resize(20 * MIB);
    assertEquals(TenantShares.SMALL_BYTES, shares.allowance(quiet));
    share.resize(24 * MIB);
    assertEquals(0, shares.allowance(quiet));
  }

  @Test
  void aClosedShareStaysEmpty() {
    var share = shares.take(heavy, MIB, MIB);
    share.close();
    share.resize(MIB);
    assertEquals(16 * MIB, shares.freeBytes());
  }

  @Test
  void aTenantThatWaitsHoldsUpNobodyAndIsServedWhenItsCapacityComesBack() {
    var first = shares.take(heavy, 8 * MIB, 8 * MIB);
    var second = CompletableFuture.supplyAsync(() -> shares.await(heavy, MIB, MIB, PATIENCE_MS));
    Await.until("the second request waits", () -> shares.waiting() == 1);
    assertEquals(MIB, shares.take(quiet, MIB, MIB).bytes());
    assertFalse(second.isDone());
    first.close();
    assertEquals(MIB, second.join().orElseThrow().bytes());
  }

  @Test
  void smallSharesDoNotKeepALargeFirstOneWaitingForEver() {
    var small = shares.take(heavy, MIB, MIB);
    var whole =
        CompletableFuture.supplyAsync(() -> shares.await(quiet, 16 * MIB, 16 * MIB, PATIENCE_MS));
    Await.until("the large request waits", () -> shares.waiting() == 1);
    assertTrue(shares.await(heavy, MIB, MIB, 0).isEmpty());
    small.close();
    assertTrue(whole.join().isPresent());
  }
}
