package dev.queencell.broker.api.http;

import dev.queencell.http.selector.ClientWatch;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.HttpProblem.Done;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * An HTTP request and its response ({@link BrokerExchange}) that have their own thread and may
 * block. The thread runs the route's callbacks (steps) until one responds. The response is written
 * after that step has returned, so a slow client keeps nothing else in memory. A failure is thrown
 * to the server's exception handler, where a standby broker forwards the request to the active one.
 */
public final class ThreadExchange extends BrokerExchange {
  private final Context ctx;
  private final BodyBudget bodies;
  private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();
  private String contentType = Responses.JSON;

  /** Writes the response, or throws the failure; null until a step has responded. */
  private Runnable response;

  public ThreadExchange(Context ctx, BodyBudget bodies) {
    this.ctx = ctx;
    this.bodies = bodies;
  }

  @Override
  public boolean hasThread() {
    return true;
  }

  @Override
  public void serve(Consumer<BrokerExchange> route) {
    try {
      route.accept(this);
      runUntil(() -> response != null);
      response.run();
    } finally {
      end();
    }
  }

  void runUntil(BooleanSupplier done) {
    try {
      while (!done.getAsBoolean()) {
        steps.take().run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw HttpProblem.unavailable("this broker is stopping", "stopping", Done.UNKNOWN);
    }
  }

  @Override
  public void execute(Runnable task) {
    steps.add(task);
  }

  @Override
  public void readBody(Consumer<byte[]> step, Consumer<RuntimeException> failed) {
    try {
      var body = bodies.read(ctx);
      share = body.share();
      step.accept(body.bytes());
    } catch (RuntimeException e) {
      failed.accept(e);
    }
  }

  @Override
  public void releaseBody() {
    super.releaseBody();
    BodyBudget.forget(ctx);
  }

  @Override
  public String header(String name) {
    return ctx.header(name);
  }

  @Override
  public List<String> headerValues(String name) {
    return Collections.list(ctx.req().getHeaders(name));
  }

  @Override
  boolean repeats(String name) {
    return headerValues(name).size() > 1;
  }

  @Override
  public String query() {
    return ctx.req().getQueryString();
  }

  @Override
  public String subject() {
    return AccessGate.subject(ctx);
  }

  @Override
  String address() {
    return ctx.req().getRemoteAddr();
  }

  @Override
  ClientWatch watch(Runnable onGone) {
    return ClientWatch.open(ctx, onGone);
  }

  /** Has the selector read the socket: a half-close may have come with the request itself. */
  @Override
  public boolean hasClientEnded() {
    return ClientWatch.hasEnded(ctx);
  }

  @Override
  public void responseHeader(String name, String value) {
    if (name.equals("Content-Type")) {
      contentType = value;
    } else {
      ctx.res().setHeader(name, value);
    }
  }

  @Override
  void write(int status, byte[] body, int length, Runnable onFailed) {
    BodyBudget.forget(ctx);
    response =
        () -> {
          try {
            Responses.send(ctx, status, contentType, body, length);
          } catch (IOException clientLeft) {
            onFailed.run();
          }
        };
  }

  @Override
  public void sendNothing() {
    response = () -> Responses.nothing(ctx);
  }

  @Override
  public void fail(RuntimeException failure) {
    response =
        () -> {
          throw failure;
        };
  }
}
