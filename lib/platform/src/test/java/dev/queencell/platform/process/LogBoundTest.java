package dev.queencell.platform.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogBoundTest {
  @TempDir private Path folder;

  @Test
  void aFullLogGoesToItsNeighbourWhileItsWriterGoesOn() throws IOException {
    var log = folder.resolve("broker.log");
    var older = Files.writeString(folder.resolve("broker.log.1"), "a longer text of long ago");
    var bound = new LogBound(List.of(folder.resolve("none.log"), log), 10);
    try (var writer =
        Files.newOutputStream(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      writer.write("0123456789".getBytes(StandardCharsets.UTF_8));
      bound.apply();
      assertEquals("0123456789", Files.readString(log));
      writer.write("abc".getBytes(StandardCharsets.UTF_8));
      bound.apply();
      writer.write("next".getBytes(StandardCharsets.UTF_8));
    }
    assertEquals("3456789abc", Files.readString(older), "the neighbour is bounded too");
    assertEquals("next", Files.readString(log));
  }

  @Test
  void aLogThatCanNotBeCopiedIsEmptiedAllTheSame() throws IOException {
    var log = Files.writeString(folder.resolve("broker.log"), "0123456789abc");
    Files.createDirectory(folder.resolve("broker.log.1"));
    new LogBound(List.of(log), 10).apply();
    assertEquals("", Files.readString(log));
  }
}
