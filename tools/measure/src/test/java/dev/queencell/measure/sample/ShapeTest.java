package dev.queencell.measure.sample;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.home.CellHome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the record of a benchmark run's conditions. */
class ShapeTest {
  @TempDir private Path folder;

  @Test
  void onlyACellInTheHomeOfAnotherIsAScratchCell() throws IOException {
    var live = folder.resolve("scratch-disk");
    assertTrue(shapeOf(live).contains("scratch cell: false"));
    assertTrue(shapeOf(live.resolve("scratch-Ab3d")).contains("scratch cell: true"));
  }

  private String shapeOf(Path home) throws IOException {
    Files.writeString(Files.createDirectory(home).resolve("cell.env"), "QUEENCELL_CAP='none'\n");
    var cell = new SampledCell(CellHome.read(home), Groups.NONE, folder.resolve("proc"));
    return new Shape(cell).begin("", null);
  }
}
