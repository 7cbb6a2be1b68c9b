package dev.queencell.client.internal.work;

/** A thread that runs handlers or listeners of any consume loop. */
final class LoopThread extends Thread {
  LoopThread(Runnable task, String name) {
    super(task, name);
    setDaemon(true);
  }
}
