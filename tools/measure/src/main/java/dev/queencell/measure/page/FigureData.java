package dev.queencell.measure.page;

import dev.queencell.measure.figure.Group;
import dev.queencell.platform.Json;
import java.util.List;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ObjectNode;

/** Serialises the charts as JSON for the report page's script. */
final class FigureData {
  private static final JsonMapper MAPPER =
      Json.mapper()
          .rebuild()
          .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
          .enable(EnumFeature.WRITE_ENUMS_TO_LOWERCASE)
          .addModule(new SimpleModule().addSerializer(double.class, new Shown()))
          .build();

  private FigureData() {}

  /**
   * Serialises a number with only the precision that a screen can show, and an unknown one as null.
   */
  private static final class Shown extends ValueSerializer<Double> {
    /** Digits beyond these are lost on any screen. */
    private static final double PRECISION = 1e6;

    @Override
    public void serialize(Double value, JsonGenerator out, SerializationContext context) {
      if (!Double.isFinite(value)) {
        out.writeNull();
      } else if (Math.abs(value) > PRECISION) {
        out.writeNumber(Math.rint(value));
      } else {
        out.writeNumber(Math.rint(value * PRECISION) / PRECISION);
      }
    }
  }

  /**
   * JSON that is safe inside a script element: nothing in it closes the element or opens a comment.
   */
  static String json(List<Group> groups) {
    var figures = Json.mapper().createArrayNode();
    for (var group : groups) {
      for (var figure : group.figures()) {
        ObjectNode node = MAPPER.valueToTree(figure);
        figures.add(node.put("group", group.id()));
      }
    }
    return figures
        .toString()
        .replace("<", "\\u003c")
        .replace(">", "\\u003e")
        .replace("&", "\\u0026")
        .replace("\u2028", "\\u2028")
        .replace("\u2029", "\\u2029");
  }
}
