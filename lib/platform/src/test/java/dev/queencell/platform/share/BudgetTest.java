package dev.queencell.platform.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class BudgetTest {
  private record Share(int tenant, long amount) {}

  /** A positive step asks for a share, any other step gives one back. */
  @Property(tries = 200)
  void aTenantGrowsOnlyWhileItHoldsNoMoreThanStaysFree(
      @ForAll List<@IntRange(min = -500, max = 1_500) Integer> steps) {
    var budget = new Budget<Integer>(1_000);
    var shares = new ArrayList<Share>();
    for (int step : steps) {
      if (step > 0) {
        var share = new Share(step % 5, 1 + step / 5);
        long held = budget.held(share.tenant);
        long freeAfter = budget.free() - share.amount;
        boolean fits = freeAfter >= (held == 0 ? 0 : held + share.amount);
        assertEquals(fits, budget.tryTake(share.tenant, share.amount));
        if (fits) {
          shares.add(share);
        }
      } else if (!shares.isEmpty()) {
        var share = shares.remove(-step % shares.size());
        budget.giveBack(share.tenant, share.amount);
      }
      assertEquals(shares.stream().mapToLong(Share::amount).sum(), budget.use().used());
      assertEquals(shares.stream().map(Share::tenant).distinct().count(), budget.holders().size());
    }
  }

  @Test
  void eachGreedyTenantGetsHalfOfWhatTheEarlierOnesLeft() {
    var budget = new Budget<String>(800);
    for (var tenant : List.of("a", "b", "c")) {
      budget.take(tenant, budget.available(tenant));
    }

    assertEquals(
        List.of(400L, 200L, 100L), List.of(budget.held("a"), budget.held("b"), budget.held("c")));
    assertTrue(budget.available("a") < 0);
  }

  @Test
  void givingBackMoreThanIsHeldFailsAndChangesNothing() {
    var budget = new Budget<String>(10);
    budget.take("a", 12);

    assertThrows(IllegalStateException.class, () -> budget.giveBack("a", 13));
    assertThrows(IllegalStateException.class, () -> budget.giveBack("a", -1));
    assertThrows(IllegalStateException.class, () -> budget.giveBack("b", 1));
    assertThrows(IllegalArgumentException.class, () -> budget.take("a", -1));
    assertEquals(-2, budget.free());
  }
}
