package dev.queencell.broker.message;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.json.JsonOut;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.MessageCount;
import io.javalin.http.Context;
import java.io.IOException;

/**
 * The answer to a push, a pop or an acknowledgement, ready to be sent.
 *
 * @param json its first {@code length} bytes are the body; null for none
 * @param count the messages that a proxy bills; null leaves the counting to the proxy
 * @param limited the answer is {@link #LIMITED}
 */
record Reply(int status, byte[] json, int length, MessageCount count, boolean limited) {
  Reply(int status, byte[] json, int length, MessageCount count) {
    this(status, json, length, count, false);
  }

  static final Reply NOTHING = new Reply(204, null, 0, null);

  /** Nothing, with a header that names the bound of open messages as the reason. */
  static final Reply LIMITED = new Reply(204, null, 0, null, true);

  static Reply of(int status, JsonOut json) {
    return of(status, json, json.marked());
  }

  static Reply of(int status, JsonOut json, MessageCount count) {
    return new Reply(status, json.buffer(), json.size(), count);
  }

  static Reply ok(byte[] json) {
    return new Reply(200, json, json.length, null);
  }

  /** Sends the reply under a share, which is closed once the reply has left memory. */
  void send(Context ctx, Share share) throws IOException {
    try (share) {
      share.resize(isLarge() ? json.length : 0);
      send(ctx);
    }
  }

  /** The same without a thread. */
  void send(AsyncExchange exchange, Share share, Runnable onFailed) {
    if (isLarge()) {
      share.resize(json.length);
      exchange.watchAnswer(Shares.STALL_MS_MAX, share::close);
    } else {
      share.close();
    }
    send(exchange, onFailed);
  }

  private boolean isLarge() {
    return length > TenantShares.SMALL_BYTES;
  }

  void send(Context ctx) throws IOException {
    if (json == null) {
      if (limited) {
        ctx.header(PlanHeaders.LIMITED, PlanLimit.MAX_OPEN_MESSAGES.column());
      }
      Answer.nothing(ctx);
    } else {
      Answer.send(ctx, status, json, length);
    }
  }

  void send(AsyncExchange exchange, Runnable onFailed) {
    if (json == null) {
      if (limited) {
        exchange.answerHeader(PlanHeaders.LIMITED, PlanLimit.MAX_OPEN_MESSAGES.column());
      }
      exchange.sendNothing();
    } else {
      exchange.answerCount(count);
      exchange.send(status, json, length, onFailed);
    }
  }
}
