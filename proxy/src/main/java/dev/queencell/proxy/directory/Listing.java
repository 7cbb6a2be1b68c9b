package dev.queencell.proxy.directory;

import dev.queencell.platform.Json;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/**
 * A batch of clusters (tenants' sets of queues) and API keys, in the order in which the
 * tenant-state service lists them, and its JSON format. In JSON, clusters that differ only in their
 * ids and slug (short name) share their other attributes, as one entry of the array {@code terms}.
 *
 * <p>Not thread-safe.
 */
record Listing(
    SequencedMap<String, ClusterView> bySlug,
    SequencedMap<String, ClusterView> byId,
    SequencedMap<String, KeyView> keys) {

  Listing() {
    this(new LinkedHashMap<>(), new LinkedHashMap<>(), new LinkedHashMap<>());
  }

  static Listing of(JsonNode json) {
    var listing = new Listing();
    var terms = json.path("terms").valueStream().map(ClusterView::ofTerms).toList();
    for (var cluster : json.path("clusters")) {
      listing.add(terms.get(cluster.get("terms").intValue()).named(cluster));
    }
    for (var key : json.path("keys")) {
      listing.keys.put(key.get("hash").stringValue(), KeyView.of(key));
    }
    return listing;
  }

  void add(ClusterView cluster) {
    bySlug.put(cluster.slug(), cluster);
    byId.put(cluster.id(), cluster);
  }

  ObjectNode json() {
    var json = Json.object();
    var terms = json.putArray("terms");
    var clusters = json.putArray("clusters");
    var indexes = new HashMap<String, Integer>();
    for (var cluster : byId.values()) {
      if (indexes.putIfAbsent(cluster.terms(), terms.size()) == null) {
        terms.addRawValue(new RawValue(cluster.terms()));
      }
      clusters
          .addObject()
          .put("id", cluster.id())
          .put("slug", cluster.slug())
          .put("broker_tenant_uuid", cluster.brokerTenantUuid())
          .put("terms", indexes.get(cluster.terms()));
    }
    var list = json.putArray("keys");
    keys.forEach((hash, key) -> list.add(key.json().put("hash", hash)));
    return json;
  }
}
