package dev.queencell.platform.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnJarTest {
  private static final String SHA_256_OF_ABC =
      "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

  @TempDir private Path folder;

  @Test
  void theHashIsThatOfTheFileThatWasThereAtTheStart() throws IOException {
    var file = Files.writeString(folder.resolve("service.jar"), "abc");
    var jar = OwnJar.of(file);
    Files.move(file, folder.resolve("old.jar"));
    Files.writeString(file, "what was installed since");
    assertEquals(SHA_256_OF_ABC, jar.sha256());
    assertEquals(SHA_256_OF_ABC, jar.sha256(), "asked again");
  }

  @Test
  void classesThatComeFromAFolderHaveNone() throws IOException {
    assertEquals("", OwnJar.of(folder).sha256());
  }

  @Test
  void inJsonItIsTheHash() throws IOException {
    var jar = OwnJar.of(Files.writeString(folder.resolve("service.jar"), "abc"));
    assertEquals(SHA_256_OF_ABC, Json.mapper().valueToTree(jar).stringValue());
  }
}
