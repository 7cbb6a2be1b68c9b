package dev.queencell.broker.sqs;

import dev.queencell.broker.http.Callers;
import dev.queencell.broker.http.Refusals;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.store.Caller;
import dev.queencell.broker.store.Slice;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.ClientWatch;

/**
 * An {@link Exchange} on the selector's thread, over HTTP or over a proxy's link.
 *
 * @param bodyShare of the request's body; the answer closes it
 */
record SelectorExchange(AsyncExchange request, Share bodyShare, Refusals refusals)
    implements Exchange {

  @Override
  public void execute(Runnable task) {
    request.execute(task);
  }

  @Override
  public String header(String name) {
    return request.header(name);
  }

  @Override
  public String subject() {
    return request.subject();
  }

  @Override
  public Caller caller() {
    return Callers.of(request);
  }

  @Override
  public void answerHeader(String name, String value) {
    request.answerHeader(name, value);
  }

  @Override
  public ClientWatch checkDisconnect(Runnable onGone) {
    return request.checkDisconnect(onGone);
  }

  @Override
  public ClientWatch watch(Runnable onGone) {
    return request.watch(onGone);
  }

  @Override
  public void send(Slice body, Share share, Runnable onFailed) {
    bodyShare.close();
    if (body.length() > TenantShares.SMALL_BYTES) {
      share.resize(body.array().length);
      request.watchAnswer(Shares.STALL_MS_MAX, share::close);
    } else {
      share.close();
    }
    request.send(200, body.array(), body.length(), onFailed);
  }

  @Override
  public void refuse(int status, byte[] body) {
    bodyShare.close();
    request.refuse(status, body);
  }

  @Override
  public void passOn(RuntimeException failure) {
    bodyShare.close();
    refusals.send(request, failure);
  }
}
