package dev.queencell.loader.provision;

import dev.queencell.loader.measure.WholeFile;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.core.exc.StreamReadException;

/**
 * The file with the test tenants' API keys: a JSON array, readable only by its owner. It is
 * replaced atomically by a rename, after the new content has reached the disk, so that a crash
 * never loses a stored key.
 */
public final class TenantsFile {
  private TenantsFile() {}

  /**
   * Reads it, in order of index; a missing file is an empty list.
   *
   * @throws IOException when it is there and isn't a tenants file
   */
  public static List<BenchTenant> read(Path file) throws IOException {
    try {
      return List.of(Json.mapper().readValue(Files.readAllBytes(file), BenchTenant[].class))
          .stream()
          .sorted(Comparator.comparingInt(BenchTenant::index))
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (JacksonException | NullPointerException e) {
      throw new IOException(
          "%s is not a tenants file%s; it takes what -mode provision writes"
              .formatted(file, whereAndWhy(e)),
          e);
    }
  }

  /** The line and, where the file is no JSON at all, why. */
  private static String whereAndWhy(RuntimeException failure) {
    if (!(failure instanceof JacksonException e) || e.getLocation() == null) {
      return "";
    }
    var where =
        ": line %d, column %d"
            .formatted(e.getLocation().getLineNr(), e.getLocation().getColumnNr());
    // For valid JSON that is not a tenant, the parser's own message would name Java classes.
    return e instanceof StreamReadException
        ? where + ": " + e.getOriginalMessage().lines().findFirst().orElse("")
        : where;
  }

  public static void write(Path file, List<BenchTenant> tenants) throws IOException {
    var ownerOnly = PosixFilePermissions.fromString("rw-------");
    WholeFile.write(file, tenants, PosixFilePermissions.asFileAttribute(ownerOnly));
  }
}
