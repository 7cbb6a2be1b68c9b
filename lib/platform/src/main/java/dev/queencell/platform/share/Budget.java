package dev.queencell.platform.share;

import dev.queencell.platform.process.BudgetUse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Shares a limited resource, such as bytes of heap, among tenants. A tenant may hold at most as
 * much as stays free, so one tenant alone gets half, and the next one half of the rest; only its
 * first amount may be all that is free. {@link #available} is the amount that a tenant may still
 * take under this rule.
 *
 * <p>Allocates only when a tenant that holds nothing takes something. The caller guards a budget
 * with its own lock or thread; {@link #free} and {@link #use} may be called by any thread.
 *
 * @param <K> the tenant's key
 */
public final class Budget<K> {
  private final LongSupplier capacity;
  private final Map<K, Account> accounts = new HashMap<>();
  private volatile long used;

  private static final class Account {
    long held;
  }

  public Budget(long capacity) {
    this(() -> capacity);
  }

  /** A budget whose capacity changes. Tenants keep what they hold when it falls. */
  public Budget(LongSupplier capacity) {
    this.capacity = capacity;
  }

  /** How much more a tenant may take; negative when the tenant holds more than is free. */
  public long available(K tenant) {
    return (free() - held(tenant)) / 2;
  }

  /** Whether a tenant may take an amount. A tenant that holds nothing may take all that is free. */
  public boolean allows(K tenant, long amount) {
    long held = held(tenant);
    return amount <= (held == 0 ? free() : available(tenant));
  }

  /** Takes an amount if the budget {@link #allows} it. */
  public boolean tryTake(K tenant, long amount) {
    boolean allowed = allows(tenant, amount);
    if (allowed) {
      take(tenant, amount);
    }
    return allowed;
  }

  /** Takes an amount unconditionally, for what is in use already. May overdraw the budget. */
  public void take(K tenant, long amount) {
    if (amount < 0) {
      throw new IllegalArgumentException("tenant " + tenant + " takes " + amount);
    }
    if (amount > 0) {
      count(accounts.computeIfAbsent(tenant, _ -> new Account()), amount);
    }
  }

  /**
   * Gives back an amount that a tenant took.
   *
   * @throws IllegalStateException when the tenant holds less; the budget is then unchanged
   */
  public void giveBack(K tenant, long amount) {
    if (amount == 0) {
      return;
    }
    var account = accounts.get(tenant);
    if (account == null || amount < 0 || amount > account.held) {
      throw new IllegalStateException(
          "tenant " + tenant + " gives back " + amount + " but holds " + held(tenant));
    }
    count(account, -amount);
    if (account.held == 0) {
      accounts.remove(tenant);
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // The owner lets one thread at a time change it.
  private void count(Account account, long change) {
    account.held += change;
    used += change;
  }

  public long held(K tenant) {
    var account = accounts.get(tenant);
    return account == null ? 0 : account.held;
  }

  /** The tenants that hold something; a copy. */
  public List<K> holders() {
    return List.copyOf(accounts.keySet());
  }

  public long capacity() {
    return capacity.getAsLong();
  }

  /** The amount that no tenant holds; negative while the budget is overdrawn. */
  public long free() {
    return capacity() - used;
  }

  public BudgetUse use() {
    return new BudgetUse(used, capacity());
  }
}
