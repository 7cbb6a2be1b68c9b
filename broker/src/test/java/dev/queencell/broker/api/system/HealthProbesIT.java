package dev.queencell.broker.api.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerCase;
import dev.queencell.testsupport.Await;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class HealthProbesIT extends BrokerCase {
  private static final int PROBES = 40;
  private static final int OWN_SESSIONS = 2;

  @Test
  void probesThatOverlapShareTheirSession() throws Exception {
    DATABASE.execute(
        """
        CREATE SEQUENCE public.logins;
        CREATE FUNCTION public.hold_probe() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
          PERFORM nextval('public.logins'), pg_advisory_xact_lock_shared(1);
        END $$;
        CREATE EVENT TRIGGER hold_probe ON login EXECUTE FUNCTION public.hold_probe()\
        """);
    var healthy = new AtomicInteger();
    Runnable probe = () -> healthy.addAndGet(engine.databaseResponds() ? 1 : 0);
    List<Thread> threads;
    try (var session = DATABASE.connect();
        var statement = session.createStatement()) {
      statement.execute("SELECT pg_advisory_lock(1)");
      threads = Stream.generate(() -> Thread.startVirtualThread(probe)).limit(PROBES).toList();
      Await.until(
          "all probes wait",
          () -> threads.stream().noneMatch(one -> one.getState() == Thread.State.RUNNABLE));
    }
    for (var thread : threads) {
      thread.join();
    }
    assertEquals(PROBES, healthy.get());
    long sessions = DATABASE.number("SELECT last_value FROM public.logins") - OWN_SESSIONS;
    assertTrue(sessions > 0 && sessions < PROBES / 4, sessions + " sessions");
  }
}
