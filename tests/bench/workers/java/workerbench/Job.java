package workerbench;

import java.io.Serializable;

/** A job's payload. Its handler sleeps for {@code sleepMs}. db-scheduler serializes it. */
public record Job(int id, long sentMicros, int sleepMs, String text) implements Serializable {
  static Job of(int id, int sleepMs) {
    return new Job(id, nowMicros(), sleepMs, "a job of about a hundred bytes, with an order");
  }

  /** On Linux, all processes share this clock. */
  static long nowMicros() {
    return System.nanoTime() / 1000;
  }
}
