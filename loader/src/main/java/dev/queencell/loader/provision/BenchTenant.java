package dev.queencell.loader.provision;

/**
 * A test tenant with its API key, as stored in the loader's tenants file.
 *
 * @param plan the plan on which {@code provision} last found the tenant; null when it isn't known
 */
public record BenchTenant(
    int index,
    String tenant,
    String cluster,
    String clusterId,
    String brokerTenantUuid,
    String apiKey,
    String plan) {

  BenchTenant onPlan(String code) {
    return new BenchTenant(index, tenant, cluster, clusterId, brokerTenantUuid, apiKey, code);
  }

  @Override
  public String toString() {
    return "BenchTenant[%d, %s]".formatted(index, tenant);
  }
}
