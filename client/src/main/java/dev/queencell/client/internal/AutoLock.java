package dev.queencell.client.internal;

import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** A {@link ReentrantLock} that {@code try}-with-resources unlocks. */
public final class AutoLock implements AutoCloseable {
  private final ReentrantLock lock = new ReentrantLock();

  public AutoLock acquire() {
    lock.lock();
    return this;
  }

  public Condition newCondition() {
    return lock.newCondition();
  }

  public boolean hasWaiters(Condition condition) {
    return lock.hasWaiters(condition);
  }

  @Override
  public void close() {
    lock.unlock();
  }
}
