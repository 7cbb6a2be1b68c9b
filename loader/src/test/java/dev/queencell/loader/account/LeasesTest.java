package dev.queencell.loader.account;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that the load generator finds each violation of a lease, and reports none that network
 * delay could explain.
 */
class LeasesTest {
  private static final long LEASE = 100;
  private static final long WINDOW = 1000;

  private long now;
  private Leases leases = limitedTo(0, 0);

  private Leases limitedTo(int concurrency, int rate) {
    return new Leases(new Leases.Limits(concurrency, rate, WINDOW), () -> now);
  }

  private Leases.Lease take(long offset, long sent, long confirmed) {
    now = confirmed;
    return leases.take(0, 0, offset, sent, LEASE);
  }

  @Test
  void aMessageMayComeAgainAfterItsAckLeftOrItsLeaseMayHaveEnded() {
    take(0, 0, 1).release();
    take(0, 2, 3);
    take(0, 50, 2 + LEASE);
    leases.take(1, 0, 0, now, LEASE);
    assertEquals(List.of(), leases.failures());
  }

  @Test
  void aSecondHolderOfARenewedLeaseIsFound() {
    take(0, 0, 1).renewed(3 * LEASE);
    take(0, 2 * LEASE, 2 * LEASE + 1);
    assertEquals(List.of("1 held by two workers at once"), leases.failures());
  }

  @Test
  void aDeliveryAfterTheAckIsFoundUnlessItIsALateResponseOfAnEarlierLease() {
    var lease = take(0, 200, 201);
    lease.release();
    lease.completed();
    take(0, 0, 202);
    assertEquals(List.of(), leases.failures());
    take(0, 203, 204);
    assertEquals(List.of("1 delivered after a confirmed acknowledgement"), leases.failures());
  }

  @Test
  void onlyLeasesThatCertainlyLastCountAgainstTheConcurrency() {
    leases = limitedTo(2, 0);
    take(0, 0, 1);
    take(1, 90, 91);
    take(2, 100, 101);
    assertEquals(List.of(), leases.failures());
    take(3, 102, 103);
    assertEquals(List.of("1 leased beyond their partition's concurrency"), leases.failures());
  }

  @Test
  void aBurstAfterAQuietTimeIsFound() {
    leases = limitedTo(0, 2);
    long[] instants = {0, 0, WINDOW, 9 * WINDOW, 9 * WINDOW, 10 * WINDOW - 1};
    for (int i = 0; i < instants.length; i++) {
      assertEquals(List.of(), leases.failures());
      take(i, instants[i], instants[i]);
    }
    assertEquals(List.of("1 delivered beyond their partition's rate"), leases.failures());
  }

  @Test
  void aRateThatIsTooHighIsFoundThoughAllPopsHaveWaitedFromTheStart() {
    leases = limitedTo(0, 2);
    long[] instants = {0, 0, WINDOW, WINDOW, 2 * WINDOW - 1};
    for (int i = 0; i < instants.length; i++) {
      assertEquals(List.of(), leases.failures());
      take(i, 0, instants[i]);
    }
    assertEquals(List.of("1 delivered beyond their partition's rate"), leases.failures());
  }
}
