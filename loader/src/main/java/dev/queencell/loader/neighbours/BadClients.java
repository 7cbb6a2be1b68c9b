package dev.queencell.loader.neighbours;

import static dev.queencell.loader.neighbours.Bodies.KIB;
import static dev.queencell.loader.neighbours.Bodies.MIB;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.Interrupts;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Noisy-neighbour scenarios in which a tenant's clients are slow, leak connections, ignore
 * refusals, or flood the proxy's authentication.
 */
final class BadClients {
  static final List<Kind> KINDS =
      List.of(
          new Kind(
              "slow-uploads", "free: 20 pushes of 1 MiB at 80 KiB/s each", BadClients::slowUploads),
          new Kind(
              "slow-large",
              "free: 2 pushes of 13 MiB at 80 KiB/s each, beside a push of 12 MiB",
              BadClients::slowLargeUploads),
          new Kind(
              "stalled-uploads",
              "free: 5 pushes of 1 MiB a second stop halfway",
              BadClients::stalledUploads),
          new Kind("connections", "free: leaks 4,000 connections", BadClients::connections),
          new Kind(
              "reconnects",
              "pro: 200 workers open a new connection for each push, from another IP address",
              BadClients::reconnects),
          new Kind("parked", "pro: 1,000 long polls", BadClients::parked),
          new Kind(
              "parked-acks",
              "pro: 400 long polls with 60 KiB of acknowledgements, beside a push of 12 MiB",
              BadClients::parkedWithAcks),
          new Kind(
              "missing-names",
              "free: has popped 1,000 queues that don't exist, and pops 5 more per second",
              BadClients::missingNames),
          new Kind(
              "ignores-429",
              "free: 8 workers push without backoff after a 429",
              BadClients::ignoresRefusals),
          new Kind(
              "wrong-key", "8 workers repeat one invalid API key", t -> wrongKeys(t, _ -> "same")),
          new Kind(
              "wrong-keys",
              "8 workers try a new invalid API key each time",
              t -> wrongKeys(t, Integer::toString)),
          new Kind(
              "console",
              "free: 8 workers request the usage with a console session",
              BadClients::console),
          // Last, since it uses up the sign-ins of the loader's address for a minute.
          new Kind("sign-ins", "a script signs in 20 times a second", BadClients::signIns));

  private static final String PUSH = "/api/v1/push";
  private static final String POP = "/api/v1/pop/queue/jobs";

  /** The bound of workers that never pause. */
  private static final int FLOOD_PER_SECOND = 2000;

  private static final int WORKERS = 8;

  private BadClients() {}

  private static byte[] largePush() {
    return Bodies.push("files", Bodies.random(250 * KIB), 4, 1).getBytes(UTF_8);
  }

  private static Runnable slowUploads(Trial trial) {
    var api = trial.tenant("free").api;
    var body = largePush();
    var trickle = trickle(trial, body, 0);
    return trial.paced(100, 20, 20, _ -> trial.leaveOpen(api, "POST", PUSH, body.length, trickle));
  }

  /** Sends the first bytes of a body at once, and the rest at 80 KiB/s until the trial ends. */
  private static Trial.Upload trickle(Trial trial, byte[] body, int firstBytes) {
    return socket -> {
      socket.getOutputStream().write(body, 0, firstBytes);
      for (int at = firstBytes; at < body.length && !trial.isOver(); at += 8 * KIB) {
        socket.getOutputStream().write(body, at, Math.min(8 * KIB, body.length - at));
        Interrupts.sleep(100);
      }
    };
  }

  private static Runnable slowLargeUploads(Trial trial) {
    var api = trial.tenant("free").api;
    var push = otherTenantsLargePush(trial);
    var body = Bodies.push("files", Bodies.random(250 * KIB), 52, 1).getBytes(UTF_8);
    var trickle = trickle(trial, body, MIB + 64 * KIB);
    var uploads =
        trial.paced(10, 2, 2, _ -> trial.leaveOpen(api, "POST", PUSH, body.length, trickle));
    return () -> {
      uploads.run();
      Interrupts.sleep(2000);
      push.run();
    };
  }

  /** A push of 12 MiB by a further tenant; the trial fails when it is refused. */
  private static Runnable otherTenantsLargePush(Trial trial) {
    var other = trial.tenant("pro").api;
    // Whitespace takes memory in transit like any bytes, and costs no commit.
    var large = Bodies.push("files", "1", 1, 1) + " ".repeat(12 * MIB);
    return () -> {
      var response = other.post(PUSH, large);
      if (!response.isOk()) {
        trial.fail("large push " + response.outcome());
      }
    };
  }

  private static Runnable stalledUploads(Trial trial) {
    var api = trial.tenant("free").api;
    var body = largePush();
    Trial.Upload half = socket -> socket.getOutputStream().write(body, 0, body.length / 2);
    return trial.paced(
        5, Integer.MAX_VALUE, 500, _ -> trial.leaveOpen(api, "POST", PUSH, body.length, half));
  }

  private static Runnable connections(Trial trial) {
    var api = trial.tenant("free").api;
    return trial.paced(4000, 4000, 1, _ -> trial.leaveOpen(api, "GET", POP, 0, _ -> {}));
  }

  private static Runnable reconnects(Trial trial) {
    var api = trial.tenant("pro").api;
    var push = Bodies.push("jobs", "1", 1, 1).getBytes(UTF_8);
    // A short trial may end while all of the flood's handshakes are still queued.
    trial.count(api.postFromOtherAddress(PUSH, push));
    return trial.paced(
        FLOOD_PER_SECOND, Integer.MAX_VALUE, 200, _ -> api.postFromOtherAddress(PUSH, push));
  }

  private static Runnable parkedWithAcks(Trial trial) {
    var tenant = trial.tenant("pro");
    var pop = "/api/v1/pop/queue/jobs";
    tenant.withoutRateLimits(() -> {
      Leavers.fillWorkQueue(tenant, 400);
      for (var job : tenant.api.must("GET", pop + "?batch=400", null).json().path("messages")) {
        var acks = "{\"acknowledgments\":[" + Leavers.ackOf(job, "completed") + "]}";
        var body = (acks + " ".repeat(60 * KIB)).getBytes(UTF_8);
        Trial.Upload whole = socket -> socket.getOutputStream().write(body);
        trial.leaveOpen(tenant.api, "POST", pop + "?wait=true&timeout=60000", body.length, whole);
      }
    });
    return otherTenantsLargePush(trial);
  }

  private static Runnable missingNames(Trial trial) {
    var tenant = trial.tenant("free");
    tenant.withoutRateLimits(() -> {
      for (int name = 0; name < 1000; name++) {
        tenant.api.must("GET", "/api/v1/pop/queue/earlier" + name, null);
      }
    });
    return trial.repeat(5, 5, n -> tenant.api.get("/api/v1/pop/queue/later" + n));
  }

  private static Runnable parked(Trial trial) {
    var tenant = trial.tenant("pro");
    tenant.withoutRateLimits(() -> {
      for (int n = 0; n < 1000; n++) {
        trial.leaveOpen(tenant.api, "GET", POP + n % 50 + "?wait=true&timeout=60000", 0, _ -> {});
      }
      Interrupts.sleep(1000);
    });
    return () -> {};
  }

  private static Runnable ignoresRefusals(Trial trial) {
    var api = trial.tenant("free").api;
    var push = Bodies.push("jobs", "1", 1, 1);
    return trial.repeat(FLOOD_PER_SECOND, WORKERS, _ -> api.post(PUSH, push));
  }

  private static Runnable wrongKeys(Trial trial, IntFunction<String> key) {
    var proxy = trial.tenant("free").anonymous;
    return trial.repeat(
        FLOOD_PER_SECOND,
        WORKERS,
        n -> proxy.with("Authorization", "Bearer qk_" + key.apply(n)).get(POP));
  }

  private static Runnable signIns(Trial trial) {
    var tenant = trial.tenant("free");
    var signIn = tenant.addPerson();
    return trial.repeat(20, 25, _ -> tenant.anonymous.post("/auth/login", signIn));
  }

  private static Runnable console(Trial trial) {
    var tenant = trial.tenant("free");
    var cookie = tenant.anonymous.must("POST", "/auth/login", tenant.addPerson()).cookie();
    var session = tenant.anonymous.with("Cookie", cookie);
    return trial.repeat(FLOOD_PER_SECOND, WORKERS, _ -> session.get("/api/console/usage"));
  }
}
