package dev.queencell.broker.journal;

/** The storage in memory behaves as {@link StorageContract} says. */
class MemoryStorageTest extends StorageContract {
  private long nowMicros;
  private final MemoryStorage storage = new MemoryStorage(() -> nowMicros);

  @Override
  Storage storage() {
    return storage;
  }

  @Override
  long takeOver() {
    return storage.takeOver();
  }

  @Override
  void setClockForward(long seconds) {
    nowMicros += seconds * 1_000_000;
  }
}
