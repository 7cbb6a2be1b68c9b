package dev.queencell.broker.sqs;

import dev.queencell.broker.http.Callers;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.store.Caller;
import dev.queencell.broker.store.Slice;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.server.StalledAnswer;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * An {@link Exchange} on the request's own thread. That thread runs the call's later steps until
 * one of them has answered, so an action is written once for both kinds of exchange.
 */
final class ThreadExchange implements Exchange {
  private final Context ctx;
  private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();
  private String subject;
  private boolean answered;
  private RuntimeException passedOn;

  ThreadExchange(Context ctx) {
    this.ctx = ctx;
  }

  /** Runs steps until the request is answered; throws the failure that was passed on instead. */
  void awaitAnswer() throws InterruptedException {
    while (!answered) {
      steps.take().run();
    }
    if (passedOn != null) {
      throw passedOn;
    }
  }

  void admitted(String tokenSubject) {
    subject = tokenSubject;
  }

  @Override
  public void execute(Runnable task) {
    steps.add(task);
  }

  @Override
  public String header(String name) {
    return ctx.header(name);
  }

  @Override
  public String subject() {
    return subject;
  }

  @Override
  public Caller caller() {
    return Callers.of(ctx);
  }

  @Override
  public void answerHeader(String name, String value) {
    ctx.res().setHeader(name, value);
  }

  @Override
  public ClientWatch checkDisconnect(Runnable onGone) {
    return ClientWatch.open(ctx, onGone);
  }

  /** Does nothing: on a thread, {@link #checkDisconnect} covers a long wait too. */
  @Override
  public ClientWatch watch(Runnable onGone) {
    return () -> {};
  }

  @Override
  public void send(Slice body, Share share, Runnable onFailed) {
    try (share) {
      boolean isLarge = body.length() > TenantShares.SMALL_BYTES;
      share.resize(isLarge ? body.array().length : 0);
      if (isLarge) {
        StalledAnswer.watch(ctx, Shares.STALL_MS_MAX);
      }
      write(200, body, onFailed);
    }
  }

  @Override
  public void refuse(int status, byte[] body) {
    write(status, Slice.of(body), () -> {});
  }

  private void write(int status, Slice body, Runnable onFailed) {
    answered = true;
    var response = ctx.res();
    response.setStatus(status);
    response.setContentLength(body.length());
    try {
      response.getOutputStream().write(body.array(), 0, body.length());
    } catch (IOException clientLeft) {
      onFailed.run();
    }
  }

  @Override
  public void passOn(RuntimeException failure) {
    answered = true;
    passedOn = failure;
  }
}
