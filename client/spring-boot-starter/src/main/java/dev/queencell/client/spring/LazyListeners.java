package dev.queencell.client.spring;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.type.filter.AssignableTypeFilter;
import org.springframework.util.ClassUtils;

/**
 * Instantiates the lazy Spring beans whose actual class may have a {@link QueenListener} method
 * that their declared type lacks, since a bean's class is only known once the bean exists. Other
 * lazy beans stay lazy.
 */
final class LazyListeners {
  private LazyListeners() {}

  /** Whether a bean is declared by a type that has no instances, and is none of Spring's own. */
  static boolean hidesItsClass(BeanDefinition definition, Class<?> type) {
    return (type == Object.class || Modifier.isAbstract(type.getModifiers()))
        && !isOfSpring(definition);
  }

  /**
   * Creates each lazy bean of a {@code @Bean} method whose type has a subclass with a listener, in
   * the application's packages or in that of the method.
   */
  static void create(ConfigurableListableBeanFactory beans) {
    var declared = new LinkedHashMap<String, Class<?>>();
    var packages = new HashSet<String>();
    for (var name : beans.getBeanDefinitionNames()) {
      var definition = beans.getBeanDefinition(name);
      if (definition.isSingleton()
          && definition.getFactoryMethodName() != null
          && !beans.containsSingleton(name)
          && !isOfSpring(definition)) {
        declared.put(name, beans.getType(name, false));
        packages.add(ClassUtils.getPackageName(maker(definition)));
      }
    }
    declared.values().removeIf(type -> type == null);
    if (declared.isEmpty()) {
      return;
    }
    if (AutoConfigurationPackages.has(beans)) {
      packages.addAll(AutoConfigurationPackages.get(beans));
    }
    // The unnamed package would stand for the whole class path.
    packages.remove("");
    var listeners =
        withListeners(Set.copyOf(declared.values()), packages, beans.getBeanClassLoader());
    declared.forEach((name, type) -> {
      if (listeners.stream().anyMatch(type::isAssignableFrom)) {
        beans.getBean(name);
      }
    });
  }

  /** The classes in some packages that have a listener and one of the types. */
  private static List<Class<?>> withListeners(
      Set<Class<?>> types, Set<String> packages, ClassLoader loader) {
    var scanner =
        new ClassPathScanningCandidateComponentProvider(false) {
          @Override
          protected boolean isCandidateComponent(AnnotatedBeanDefinition definition) {
            return true;
          }
        };
    scanner.setResourceLoader(new DefaultResourceLoader(loader));
    types.forEach(type -> scanner.addIncludeFilter(new AssignableTypeFilter(type)));
    var found = new ArrayList<Class<?>>();
    for (var name : packages) {
      for (var candidate : scanner.findCandidateComponents(name)) {
        try {
          var type = ClassUtils.forName(candidate.getBeanClassName(), loader);
          if (!ListenerMethod.declaredIn(type).isEmpty()) {
            found.add(type);
          }
        } catch (ClassNotFoundException | LinkageError | IllegalStateException e) {
          // A class that needs a missing library is no bean's class.
        }
      }
    }
    return found;
  }

  private static boolean isOfSpring(BeanDefinition definition) {
    return maker(definition).startsWith("org.springframework.");
  }

  /** The class that declares a bean's factory method, or else the bean's; empty when unknown. */
  private static String maker(BeanDefinition definition) {
    var factory =
        definition instanceof AnnotatedBeanDefinition annotated
            ? annotated.getFactoryMethodMetadata()
            : null;
    var maker = factory == null ? definition.getBeanClassName() : factory.getDeclaringClassName();
    return maker == null ? "" : maker;
  }
}
