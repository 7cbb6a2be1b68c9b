package dev.queencell.broker.spool;

import dev.queencell.broker.storage.crypto.PayloadCipher;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/**
 * A program that appends to a spool until it is killed, and prints each record once it is stored.
 */
final class SpoolWriter {
  private SpoolWriter() {}

  @SuppressWarnings("SystemOut")
  public static void main(String[] arguments) {
    var spool =
        Spool.open(
            new SpoolConfig(Path.of(arguments[0]), 1L << 30, 100, 10, 10), PayloadCipher.NONE);
    for (int i = 0; spool.append(new UUID(0, 9), List.of(SpoolTest.item("m" + i))); i++) {
      System.out.println("kept m" + i);
    }
  }
}
