package dev.queencell.broker.journal;

/** The storage in memory behaves as {@link StorageContract} says. */
class MemoryStorageTest extends StorageContract {

  private final MemoryStorage storage = new MemoryStorage(() -> 0);

  @Override
  Storage storage() {
    return storage;
  }

  @Override
  long takeOver() {
    return storage.takeOver();
  }
}
