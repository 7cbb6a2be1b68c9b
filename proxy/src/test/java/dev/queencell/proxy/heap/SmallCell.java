package dev.queencell.proxy.heap;

import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.ProxyMain;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.TestDatabase;
import java.util.Map;

/**
 * A broker and a proxy that enforces limits, in processes with small heaps. Both end at their first
 * {@code OutOfMemoryError}, as in a cell.
 */
final class SmallCell implements AutoCloseable {
  final JavaProcess broker;
  final JavaProcess proxy;
  final EdgeBench bench;
  final int brokerPort;
  final int proxyPort;

  /**
   * @param proxyHeap a flag such as {@code -Xmx128m}; the broker's launch has its own
   */
  SmallCell(TestDatabase state, JavaProcess.Launch brokerLaunch, String proxyHeap) {
    broker = start(brokerLaunch);
    bench = new EdgeBench(state);
    brokerPort = broker.awaitReady().getPort();
    bench.state.useBroker(brokerPort);
    var launch = JavaProcess.ofClass(ProxyMain.class.getName()).jvmFlag(proxyHeap);
    // The broker has no encryption key, so it checks a target and then refuses it: nobody is
    // called.
    var settings =
        Map.of("QUEENCELL_PROXY_BROKER_WAIT_MS", "25000", "QUEENCELL_PROXY_TARGETS", "trusted");
    proxy = start(launch.env(bench.environment(settings)));
    proxyPort = proxy.awaitReady().getPort();
  }

  private static JavaProcess start(JavaProcess.Launch launch) {
    return launch
        .jvmFlag("-XX:MaxDirectMemorySize=48m")
        .jvmFlag("-XX:+ExitOnOutOfMemoryError")
        .start();
  }

  boolean isAlive() {
    return broker.isAlive() && proxy.isAlive();
  }

  /** The last lines that the services have printed. */
  String lastWords() {
    return "broker:%n%s%nproxy:%n%s".formatted(lastLines(broker), lastLines(proxy));
  }

  private static String lastLines(JavaProcess service) {
    var lines = service.output();
    return String.join("\n", lines.subList(Math.max(0, lines.size() - 10), lines.size()));
  }

  @Override
  public void close() {
    proxy.close();
    bench.close();
    broker.close();
  }
}
