package dev.queencell.client.internal.json;

import java.io.Serial;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AccessorNamingStrategy;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.DefaultAccessorNamingStrategy;

/**
 * The names that getters and setters have in {@linkplain Payloads payloads}: {@code getURL} is
 * {@code url}, and {@code getxAxis} is {@code xAxis}. Jackson 3 would write {@code URL}, and skip
 * the other.
 */
final class PropertyNames extends DefaultAccessorNamingStrategy.Provider {
  @Serial private static final long serialVersionUID = 1;

  PropertyNames() {
    super(new DefaultAccessorNamingStrategy.Provider(), (first, method, offset) -> true);
  }

  @Override
  public AccessorNamingStrategy forPOJO(MapperConfig<?> config, AnnotatedClass type) {
    return new LowerCased(super.forPOJO(config, type));
  }

  @Override
  public AccessorNamingStrategy forRecord(MapperConfig<?> config, AnnotatedClass type) {
    return new LowerCased(super.forRecord(config, type));
  }

  @Override
  public AccessorNamingStrategy forBuilder(
      MapperConfig<?> config, AnnotatedClass builder, BeanDescription built) {
    return new LowerCased(super.forBuilder(config, builder, built));
  }

  private static final class LowerCased extends AccessorNamingStrategy {
    private final AccessorNamingStrategy standard;

    LowerCased(AccessorNamingStrategy standard) {
      this.standard = standard;
    }

    @Override
    public String findNameForIsGetter(AnnotatedMethod method, String name) {
      return lowerCased(standard.findNameForIsGetter(method, name), name);
    }

    @Override
    public String findNameForRegularGetter(AnnotatedMethod method, String name) {
      return lowerCased(standard.findNameForRegularGetter(method, name), name);
    }

    @Override
    public String findNameForMutator(AnnotatedMethod method, String name) {
      return lowerCased(standard.findNameForMutator(method, name), name);
    }

    @Override
    public String modifyFieldName(AnnotatedField field, String name) {
      return name;
    }

    /** Lowers the leading capitals. A record's component, which has no prefix, keeps them. */
    private static String lowerCased(String property, String method) {
      if (property == null || property.equals(method)) {
        return property;
      }
      var letters = property.toCharArray();
      for (int i = 0; i < letters.length && Character.isUpperCase(letters[i]); i++) {
        letters[i] = Character.toLowerCase(letters[i]);
      }
      return new String(letters);
    }
  }
}
