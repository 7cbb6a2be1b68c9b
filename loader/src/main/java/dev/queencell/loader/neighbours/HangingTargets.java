package dev.queencell.loader.neighbours;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.queencell.cell.api.Api;
import dev.queencell.loader.run.SetupException;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The noisy-neighbour scenario in which many tenants have targets that never end a response. The
 * endpoints are the loader's own, on loopback, so the cell must run with {@code --targets trusted}.
 */
final class HangingTargets {
  static final Kind KIND =
      new Kind(
          "hanging-targets",
          "20 on free: their webhooks hang, respond very slowly, or never finish responding",
          HangingTargets::of);

  private static final String HOST = "127.0.0.1";
  private static final int TENANTS = 20;
  private static final int BATCH = 10;
  private static final int TIMEOUT_SECONDS = 5;
  private static final long DRIP_MS = 200;

  /** What an endpoint does in place of a response. */
  private enum Vice {
    HANGS,
    DRIPS,
    FLOODS
  }

  private HangingTargets() {}

  private static Runnable of(Trial trial) {
    var ports = Stream.of(Vice.values()).map(vice -> listen(trial, vice)).toList();
    var target = Json.object().put("timeoutSeconds", TIMEOUT_SECONDS);
    target.putArray("secrets").add(Api.newTargetSecret());
    var push = Bodies.push("jobs", "{}", BATCH, 1);
    var loads = new ArrayList<Runnable>();
    for (int i = 0; i < TENANTS; i++) {
      var api = trial.tenant("free").api;
      target.put("url", "http://%s:%d/".formatted(HOST, ports.get(i % ports.size())));
      api.must("PUT", "/api/v1/resources/queues/jobs/target", target.toString());
      loads.add(trial.repeat(1, 1, _ -> api.post("/api/v1/push", push)));
    }
    return () -> loads.forEach(Thread::startVirtualThread);
  }

  /** Starts an endpoint that lasts as long as the trial; returns its port. */
  private static int listen(Trial trial, Vice vice) {
    try {
      var listener = trial.keep(new ServerSocket(0, TENANTS * BATCH, InetAddress.ofLiteral(HOST)));
      Thread.startVirtualThread(() -> serveNext(trial, listener, vice));
      return listener.getLocalPort();
    } catch (IOException e) {
      throw new SetupException("no port for a target: " + e.getMessage());
    }
  }

  private static void serveNext(Trial trial, ServerSocket listener, Vice vice) {
    try (var call = trial.keep(listener.accept())) {
      Thread.startVirtualThread(() -> serveNext(trial, listener, vice));
      trial.count("call that " + vice.name().toLowerCase(Locale.ROOT));
      respond(call, vice);
    } catch (IOException _) {
      // The proxy has given the call up, or the trial is over.
    }
  }

  private static void respond(Socket call, Vice vice) throws IOException {
    var out = call.getOutputStream();
    switch (vice) {
      case HANGS -> call.getInputStream().transferTo(OutputStream.nullOutputStream());
      case DRIPS -> {
        out.write("HTTP/1.1 500 Slow\r\nServer: ".getBytes(US_ASCII));
        while (Interrupts.sleep(DRIP_MS)) {
          out.write('x');
        }
      }
      case FLOODS -> {
        out.write("HTTP/1.1 500 Endless\r\n\r\n".getBytes(US_ASCII));
        var text = "x".repeat(Bodies.KIB).getBytes(US_ASCII);
        while (!call.isClosed()) {
          out.write(text);
        }
      }
    }
  }
}
