package dev.queencell.client.spring;

import dev.queencell.client.Consumption;
import dev.queencell.client.QueenClient;
import java.util.ArrayList;
import java.util.List;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.ClassUtils;

/**
 * Runs the {@link QueenListener} methods of all beans, and keeps the program alive meanwhile. The
 * listeners start last and stop first: a running handler finishes and acks while the beans that it
 * uses are still there.
 */
public final class QueenListeners implements SmartLifecycle {
  private final ConfigurableListableBeanFactory beans;
  private final QueenClient client;
  private final PayloadCodecs codecs;
  private final boolean enabled;
  private volatile List<Consumption> loops = List.of();
  private volatile boolean running;

  QueenListeners(
      ConfigurableListableBeanFactory beans,
      QueenClient client,
      PayloadCodecs codecs,
      boolean enabled) {
    this.beans = beans;
    this.client = client;
    this.codecs = codecs;
    this.enabled = enabled;
  }

  @Override
  public synchronized void start() {
    if (!running) {
      var started = find().stream().map(listener -> listener.start(client)).toList();
      loops = started;
      running = true;
      Thread.ofPlatform().daemon(false).name("queen-keep-alive").start(() -> await(started));
    }
  }

  private List<ListenerMethod> find() {
    var found = new ArrayList<ListenerMethod>();
    LazyListeners.create(beans);
    for (var name : beans.getBeanNamesForType(Object.class, false, false)) {
      var type = AutoProxyUtils.determineTargetClass(beans, name);
      if (type != null) {
        ListenerMethod.declaredIn(ClassUtils.getUserClass(type))
            .forEach(
                (method, listener) ->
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
        .start(
            () -> {
              await(stopping);
              whenStopped.run();
            });
  }

  private synchronized List<Consumption> beginToStop() {
    running = false;
    loops.forEach(Consumption::stop);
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

  /** The loops that run now. */
  List<Consumption> loops() {
    return running ? loops : List.of();
  }
}
