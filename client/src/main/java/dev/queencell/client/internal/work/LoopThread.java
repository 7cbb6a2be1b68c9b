package dev.queencell.client.internal.work;

/** A thread that runs handlers or listeners of any consume loop. */
final class LoopThread extends Thread {
  /** What this thread passes to the handler; null while it has no lane. */
  volatile Delivery delivery;

  LoopThread(Runnable task, String name) {
    super(task, name);
    setDaemon(true);
  }
}
