package dev.queencell.loader.cloud;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.queencell.cell.api.Api;
import dev.queencell.client.Codec;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueueTarget;
import dev.queencell.client.RetryLaterException;
import dev.queencell.client.TargetReceiver;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.CalledWorker;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.SetupException;
import dev.queencell.platform.Interrupts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP server on loopback that is the endpoint of each member's queue in a run that receives by
 * targets. The client library's receiver verifies each call. Closing the server removes the
 * targets, so that the cell does not go on calling its port.
 */
final class CallServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CallServer.class);
  private static final String HOST = "127.0.0.1";
  private static final int CONNECTIONS_MAX = 4_096;

  private final Bench bench;
  private final int callMs;
  private final String secret = Api.newTargetSecret();
  private final TargetReceiver receiver = new TargetReceiver(secret);
  private final List<CalledWorker> workers;
  private final List<Member> withTarget = new ArrayList<>();
  private final HttpServer server;

  /** Starts a server whose handler takes {@code callMs} for each call. */
  CallServer(Bench bench, int callMs) throws IOException {
    this.callMs = callMs;
    this.bench = bench;
    workers = bench.members.stream().map(member -> new CalledWorker(bench, member)).toList();
    // By default the server closes all but 200 idle connections, and the run would measure that.
    System.setProperty("sun.net.httpserver.maxIdleConnections", Integer.toString(CONNECTIONS_MAX));
    server =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral(HOST), 0), CONNECTIONS_MAX);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", this::serve);
    server.start();
  }

  /** Points each member's queue at this server; returns the workers that get the calls. */
  List<CalledWorker> setTargets() {
    int concurrency = bench.options.get(CloudOptions.CALLS_PER_TENANT);
    for (var member : bench.members) {
      var url = "http://%s:%d/%d".formatted(HOST, server.getAddress().getPort(), member.index());
      try {
        var _ =
            member
                .client()
                .targets()
                .set(member.queue(), QueueTarget.of(url, secret).concurrency(concurrency));
        withTarget.add(member);
      } catch (QueenException e) {
        throw new SetupException(
            "tenant %s: %s; the cell needs --targets trusted"
                .formatted(member.name(), e.getMessage()));
      }
    }
    return workers;
  }

  private void serve(HttpExchange call) throws IOException {
    try (call) {
      var response =
          receiver.receive(
              call.getRequestHeaders(),
              call.getRequestBody().readAllBytes(),
              Codec.JSON_BYTES,
              message -> {
                int member = Integer.parseInt(call.getRequestURI().getPath().substring(1));
                if (!workers.get(member).receive(message.popped())) {
                  throw new RetryLaterException(Duration.ofSeconds(1), "the run is not under way");
                }
                Interrupts.sleep(callMs);
              });
      response.headers().forEach(call.getResponseHeaders()::add);
      call.sendResponseHeaders(response.status(), -1);
    }
  }

  @Override
  public void close() {
    for (var member : withTarget) {
      try {
        var _ = member.client().targets().remove(member.queue());
      } catch (QueenException e) {
        LOG.warn("the target of tenant {} remains: {}", member.name(), e.getMessage());
      }
    }
    // The last calls get their responses, so that their messages are not left in the queues.
    server.stop(1 + callMs / 1_000);
  }
}
