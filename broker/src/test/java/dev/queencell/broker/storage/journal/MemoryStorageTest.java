package dev.queencell.broker.storage.journal;

/** Runs the tests of {@link StorageContract} on the in-memory storage. */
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
