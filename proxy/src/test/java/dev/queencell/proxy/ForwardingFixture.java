package dev.queencell.proxy;

import dev.queencell.testsupport.Ports;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * Base class with a proxy that forwards over plain HTTP, to a broker that each test has to itself
 * and may stop.
 */
public abstract class ForwardingFixture extends EdgeFixture {
  public RecordingBroker broker;

  @BeforeEach
  void startBrokerAndProxy() {
    broker = new RecordingBroker(Ports.free());
    state.useBroker(broker.port());
    tenant = state.tenant("bench");
    start(Map.of("QUEEN_PROXY_ENFORCE", "true"));
  }

  @AfterEach
  void stopProxyAndBroker() {
    broker.release();
    bench.closeProxies();
    broker.close();
  }

  public void start(Map<String, String> settings) {
    var environment = new TreeMap<>(settings);
    environment.put("QUEENCELL_PROXY_LINK", "false");
    environment.putIfAbsent("QUEENCELL_PROXY_BROKER_WAIT_MS", "300");
    restart(environment);
  }

  public String gauge(String name) {
    var text = new EdgeClient(proxy.adminPort()).get("/metrics/prometheus").host("x").send().text();
    return text.lines()
        .filter(line -> line.startsWith(name + " "))
        .map(line -> line.substring(name.length() + 1))
        .findFirst()
        .orElseThrow(() -> new AssertionError(name + " is not in:\n" + text));
  }
}
