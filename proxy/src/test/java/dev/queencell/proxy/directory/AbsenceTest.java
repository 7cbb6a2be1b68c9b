package dev.queencell.proxy.directory;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AbsenceTest {
  @Test
  void anUnansweredQuestionCountsUntilAnAnswerOrUntilItIsOld() {
    var nanos = new AtomicLong();
    var absence = new Absence(nanos::get, 2_000);
    assertFalse(absence.isRecent());
    absence.began();
    assertTrue(absence.isRecent());
    absence.ended();
    assertFalse(absence.isRecent());
    absence.began();
    nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
    assertFalse(absence.isRecent());
  }
}
