package dev.queencell.broker.writer;

import dev.queencell.broker.writer.tenant.Tenant;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.UUID;

/** Lets tests of other packages see and change what the writer keeps in memory. */
public final class WriterMemory {
  private WriterMemory() {}

  public static WeakReference<Object> weakQueue(WriterCalls calls, UUID tenant, String queue) {
    return calls.onQueue(tenant, queue, WeakReference<Object>::new).orElseThrow();
  }

  /** What the ledger holds for a tenant; does not load it. */
  public static long chargedBytes(WriterCalls calls, UUID tenant) {
    return calls.onWriter(null, writer -> writer.accounting.bytes(tenant));
  }

  /** Charges a tenant as if it had that much more in memory; less for a negative number. */
  public static void charge(WriterCalls calls, UUID tenant, long moreBytes) {
    calls.tell(null, writer -> writer.accounting.charge(tenant, moreBytes));
  }

  /**
   * Unloads a tenant as a short memory would; false if it is in use. None of its calls may be under
   * way.
   */
  public static boolean unload(WriterCalls calls, UUID tenant) {
    return calls.onWriter(
        null,
        writer -> {
          writer.committer.flush();
          return writer.tenants.state(tenant) == Tenant.State.UNLOADED || unload(writer, tenant);
        });
  }

  /** The same for several tenants. */
  public static void unloadAll(WriterCalls calls, List<UUID> tenants) {
    calls.onWriter(
        null,
        writer -> {
          writer.committer.flush();
          tenants.forEach(tenant -> unload(writer, tenant));
          return null;
        });
  }

  /** The same between two commits; the next commit stores the summary. */
  static boolean unload(WriterParts writer, UUID tenant) {
    if (writer.tenants.isUnloaded(tenant) || writer.unloader.isInUse(tenant)) {
      return false;
    }
    writer.eviction.unload(tenant);
    return true;
  }

  /** Whether a queue's totals are being counted. */
  public static boolean isCounting(WriterCalls calls, UUID tenant, String queue) {
    return calls.onQueue(tenant, queue, found -> found.pagedOut().isCounting()).orElseThrow();
  }
}
