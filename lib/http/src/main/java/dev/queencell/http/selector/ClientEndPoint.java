package dev.queencell.http.selector;

import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * Jetty's end point for a client's socket, changed to run non-blocking callbacks directly on its
 * selector's thread.
 */
public final class ClientEndPoint extends SocketChannelEndPoint {
  private final SelectorThread selector;
  private final SelectionKey key;
  private volatile boolean isReleased;

  ClientEndPoint(
      SocketChannel channel, SelectorThread selector, SelectionKey key, Scheduler scheduler) {
    super(channel, selector, key, scheduler);
    this.selector = selector;
    this.key = key;
  }

  /** The socket of an end point, which under TLS lies below it. */
  public static ClientEndPoint of(EndPoint endPoint) {
    return (ClientEndPoint) (endPoint instanceof EndPoint.Wrapper tls ? tls.unwrap() : endPoint);
  }

  /** The thread that serves this socket. */
  public SelectorThread selector() {
    return selector;
  }

  /** Closes this end point and its connection, and returns the socket, which stays open. */
  SocketChannel release() {
    isReleased = true;
    key.cancel();
    close();
    return getChannel();
  }

  @Override
  public boolean isOpen() {
    return !isReleased && super.isOpen();
  }

  @Override
  public void doClose() {
    if (!isReleased) {
      super.doClose();
    }
  }

  @Override
  public Runnable onSelected() {
    var task = super.onSelected();
    if (task instanceof Invocable ready
        && ready.getInvocationType() == Invocable.InvocationType.NON_BLOCKING) {
      selector.now(task);
      return null;
    }
    return task;
  }
}
