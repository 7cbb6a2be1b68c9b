package dev.queencell.measure;

import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DirectionsTest {
  /** From what writes files to what reads all of them. */
  @Test
  void eachPackageKnowsOnlyThoseBeforeIt() {
    var all = List.of("file", "sample", "point", "summary", "series", "figure", "page");
    var layers = layeredArchitecture().consideringOnlyDependenciesInLayers();
    layers = layers.layer("command").definedBy("dev.queencell.measure");
    for (var name : all) {
      layers = layers.layer(name).definedBy("dev.queencell.measure." + name);
    }
    layers = layers.whereLayer("command").mayNotBeAccessedByAnyLayer();
    for (int i = 0; i < all.size(); i++) {
      var later = Stream.concat(Stream.of("command"), all.stream().skip(i + 1));
      layers =
          layers.whereLayer(all.get(i)).mayOnlyBeAccessedByLayers(later.toArray(String[]::new));
    }
    layers.check(
        new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("dev.queencell.measure"));
  }
}
