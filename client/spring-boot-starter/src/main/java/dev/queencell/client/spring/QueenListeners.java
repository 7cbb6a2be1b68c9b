package dev.queencell.client.spring;

import dev.queencell.client.Consumption;
import dev.queencell.client.QueenClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.ClassUtils;

/**
 * Runs the {@link QueenListener} methods of all beans, and keeps the program alive meanwhile. The
 * listeners start last, once the queues are declared, and stop first: a running handler finishes
 * and acks while the beans that it uses are still there. {@link StopDeadline} ends those that take
 * too long.
 */
public final class QueenListeners implements SmartLifecycle {
  private final ConfigurableListableBeanFactory beans;
  private final QueenClient client;
  private final PayloadCodecs codecs;
  private final QueenTemplate followUps;
  private final Declarations declarations;
  private final StopDeadline deadline;
  private final boolean enabled;
  private volatile List<Consumption> loops = List.of();
  private volatile boolean running;

  /** Completes at the stop that follows the last start. */
  private CompletableFuture<Void> stop = new CompletableFuture<>();

  QueenListeners(
      ConfigurableListableBeanFactory beans,
      QueenClient client,
      PayloadCodecs codecs,
      QueenTemplate followUps,
      Declarations declarations,
      StopDeadline deadline,
      boolean enabled) {
    this.beans = beans;
    // The client may be the application's own, which would write follow-ups in another format.
    this.client = client.withCodecs(codecs::ofObjects);
    this.codecs = codecs;
    this.followUps = followUps;
    this.declarations = declarations;
    this.deadline = deadline;
    this.enabled = enabled;
  }

  @Override
  public synchronized void start() {
    if (running) {
      return;
    }
    var listeners = find();
    var nextStop = new CompletableFuture<Void>();
    stop = nextStop;
    loops = List.of();
    running = true;
    if (listeners.isEmpty()) {
      return;
    }
    var started =
        CompletableFuture.anyOf(declarations.done(), nextStop)
            .thenApply(first -> startUnlessStopped(listeners, nextStop));
    Thread.ofPlatform().daemon(false).name("queen-keep-alive").start(() -> await(started.join()));
  }

  private synchronized List<Consumption> startUnlessStopped(
      List<ListenerMethod> listeners, CompletableFuture<Void> nextStop) {
    if (nextStop.isDone()) {
      return List.of();
    }
    loops = listeners.stream().map(listener -> listener.start(client, followUps)).toList();
    return loops;
  }

  private List<ListenerMethod> find() {
    var found = new ArrayList<ListenerMethod>();
    LazyListeners.create(beans);
    for (var name : beans.getBeanNamesForType(Object.class, false, false)) {
      var type = AutoProxyUtils.determineTargetClass(beans, name);
      if (type != null) {
        ListenerMethod.declaredIn(ClassUtils.getUserClass(type))
            .forEach((method, listener) ->
                found.add(
                    ListenerMethod.of(
                        beans.getBean(name),
                        method,
                        listener,
                        codecs,
                        beans::resolveEmbeddedValue)));
      }
    }
    return found;
  }

  private static void await(List<Consumption> loops) {
    try {
      for (var loop : loops) {
        loop.await();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void stop() {
    beginToStop().forEach(Consumption::close);
  }

  /** Returns at once, so that Spring's {@code timeout-per-shutdown-phase} bounds the wait. */
  @Override
  public void stop(Runnable whenStopped) {
    var stopping = beginToStop();
    Thread.ofPlatform()
        .daemon()
        .name("queen-stop")
        .start(() -> {
          await(stopping);
          whenStopped.run();
        });
  }

  private synchronized List<Consumption> beginToStop() {
    running = false;
    stop.complete(null);
    loops.forEach(Consumption::stop);
    deadline.watch(loops);
    return loops;
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public boolean isAutoStartup() {
    return enabled;
  }

  /** Why listeners take no messages. */
  Stream<RuntimeException> failures() {
    var ofLoops = loops().stream().flatMap(loop -> loop.pollFailure().stream());
    return Stream.concat(declarations.failure().stream(), ofLoops);
  }

  /** The loops that run now. */
  List<Consumption> loops() {
    return running ? loops : List.of();
  }
}
