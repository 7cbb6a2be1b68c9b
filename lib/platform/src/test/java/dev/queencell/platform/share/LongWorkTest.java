package dev.queencell.platform.share;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class LongWorkTest {
  @Test
  void onlyALongScanLeavesItsThread() {
    assertSame(Thread.currentThread(), LongWork.scan(1_000, Thread::currentThread));
    var other = LongWork.scan(1_000_000, Thread::currentThread);
    assertNotSame(Thread.currentThread(), other);
    assertFalse(other.isVirtual());
  }

  @Test
  void aFailureReachesTheCallerAsItIs() {
    assertThrows(NumberFormatException.class, () -> LongWork.run(() -> Integer.valueOf("x")));
  }
}
