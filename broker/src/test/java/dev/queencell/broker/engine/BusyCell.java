package dev.queencell.broker.engine;

import dev.queencell.broker.share.PushHolds;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.Simulation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;

/**
 * Simulates an overloaded broker: the real engine behind one simulated CPU, which serves requests
 * in arrival order and takes as long to push a message as to deliver one. As with real clients, a
 * tenant's producers push on a schedule with many requests in flight, and its single consumer has
 * one in flight.
 */
final class BusyCell implements AutoCloseable {
  private static final long MESSAGE_NANOS = 500_000;
  static final double TOP_MESSAGES_PER_SECOND = 1e9 / (2 * MESSAGE_NANOS);

  private static final long IDLE_NANOS = 5_000_000;
  private static final int PUSH_BATCH = 20;

  /**
   * The assumed size of a push's body: a tenant's capacity holds a second of them, as in a real
   * cell.
   */
  private static final int PUSH_BYTES = 200_000;

  private static final int POP_BATCH = 50;
  private static final int PUSHES_UNDER_WAY_MAX = 16;
  private static final String QUEUE = "jobs";
  private static final List<PushItem> ITEMS =
      Collections.nCopies(PUSH_BATCH, new PushItem(QUEUE, "p", null, null, Slice.utf8("1")));

  final Simulation simulation;

  private final List<Tenant> tenants = new ArrayList<>();
  private final ArrayDeque<Runnable> requests = new ArrayDeque<>();
  private long nowNanos;
  private long busyNanos;
  private long gaugedAtNanos;

  BusyCell(int pushHoldMs) {
    var pace = new PaceConfig(1, 0, 0, pushHoldMs);
    simulation = new Simulation(1, 64 << 20, 1 << 20, config -> config.with(pace));
    simulation.gaugeCpu(() -> {
      boolean full = busyNanos >= 0.85 * (nowNanos - gaugedAtNanos);
      busyNanos = 0;
      gaugedAtNanos = nowNanos;
      return full;
    });
  }

  /** One tenant's producers and consumer. All tenants use the same queue name. */
  final class Tenant {
    long pushed;
    long delivered;

    /** Pushes whose response was delayed. */
    long held;

    final UUID id = new UUID(1, tenants.size());
    private double messagesPerSecond;
    private long pushDueNanos;
    private int pushesUnderWay;
    private int pushesUnderWayMax = PUSHES_UNDER_WAY_MAX;
    private long workNanos;
    private long popDueNanos = Long.MAX_VALUE;
    private boolean consuming;
    private int fanOut;

    Tenant offers(double rate) {
      messagesPerSecond = rate;
      pushDueNanos = nowNanos;
      return this;
    }

    /** The producers open connections until they have so many seconds of the top rate under way. */
    Tenant keepsUnderWay(int seconds) {
      pushesUnderWayMax = (int) (seconds * TOP_MESSAGES_PER_SECOND / PUSH_BATCH);
      return this;
    }

    /** Starts the consumer, which works so long on each batch. */
    Tenant consumes(int workMs) {
      workNanos = workMs * 1_000_000L;
      popDueNanos = nowNanos;
      consuming = true;
      return this;
    }

    /** The consumer pushes so many messages for each, and awaits the responses before it pops. */
    Tenant pushesForEachMessage(int messages) {
      fanOut = messages;
      return this;
    }

    void stopsConsuming() {
      consuming = false;
    }

    long backlog() {
      return pushed - delivered;
    }

    private void send() {
      while (messagesPerSecond > 0 && pushDueNanos <= nowNanos) {
        pushDueNanos += (long) (1e9 * PUSH_BATCH / messagesPerSecond);
        if (pushesUnderWay < pushesUnderWayMax) {
          pushesUnderWay++;
          arrive(() -> pushesUnderWay--);
        }
      }
      if (consuming && popDueNanos <= nowNanos) {
        popDueNanos = Long.MAX_VALUE;
        requests.add(this::pop);
      }
    }

    private void arrive(Runnable responded) {
      var place = holds().unread.enter(id, PUSH_BYTES);
      if (place == null) {
        requests.add(() -> push(() -> {}, responded));
        return;
      }
      Runnable left =
          () -> {
            place.close();
            responded.run();
          };
      var _ = place.turn().thenRun(() -> requests.add(() -> push(place::held, left)));
    }

    private void push(Runnable onHeld, Runnable responded) {
      work(PUSH_BATCH);
      simulation.engine().push(id, ITEMS);
      pushed += PUSH_BATCH;
      var turn = holds().hold(id, QUEUE, PUSH_BATCH, 0);
      if (turn == null) {
        responded.run();
      } else {
        held++;
        onHeld.run();
        var _ = turn.thenRun(responded);
      }
    }

    private void pop() {
      var request =
          PopRequests.plain(
              id, QUEUE, null, null, null, "all", POP_BATCH, 1, true, 0, 0, false, null);
      int messages = 0;
      for (var claim : simulation.engine().pop(request).result().join().claims()) {
        messages += claim.runs().stream().mapToInt(PopResult.Run::count).sum();
      }
      work(messages);
      delivered += messages;
      process(messages * fanOut, messages == 0 ? IDLE_NANOS : workNanos);
    }

    private void process(int toPush, long restNanos) {
      if (toPush > 0) {
        requests.add(() -> push(() -> {}, () -> process(toPush - PUSH_BATCH, restNanos)));
      } else {
        popDueNanos = nowNanos + restNanos;
      }
    }

    @Override
    public String toString() {
      return "pushed %d, delivered %d, held %d".formatted(pushed, delivered, held);
    }
  }

  Tenant tenant() {
    var tenant = new Tenant();
    tenants.add(tenant);
    return tenant;
  }

  PushHolds holds() {
    return simulation.engine().shares().pushHolds;
  }

  void run(int seconds) {
    for (long end = nowNanos + seconds * 1_000_000_000L; nowNanos < end; ) {
      tenants.forEach(Tenant::send);
      if (requests.isEmpty()) {
        pass(IDLE_NANOS);
      } else {
        requests.remove().run();
      }
    }
  }

  private void work(int messages) {
    busyNanos += messages * MESSAGE_NANOS;
    pass(messages * MESSAGE_NANOS);
  }

  private void pass(long nanos) {
    nowNanos += nanos;
    simulation.pass(Duration.ofNanos(nanos));
  }

  long delivered() {
    return tenants.stream().mapToLong(tenant -> tenant.delivered).sum();
  }

  long backlog() {
    return tenants.stream().mapToLong(Tenant::backlog).sum();
  }

  @Override
  public String toString() {
    return tenants.toString();
  }

  @Override
  public void close() {
    simulation.close();
  }
}
