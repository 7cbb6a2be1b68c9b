package dev.queencell.loader.options;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The values of a parsed command line, looked up by option name, so a mode's own default or help
 * text does not change how an option is read. Tracks which options were read. Thread-safe.
 */
public final class Options {
  private static final Set<String> OFF = Set.of("null", "", "0", "false", "none");

  private final Map<String, Option<?>> declared = new LinkedHashMap<>();
  private final Map<String, Object> given;
  private final boolean helpAsked;
  private final Set<String> read = ConcurrentHashMap.newKeySet();

  Options(List<Option<?>> declared, Map<String, Object> given, boolean helpAsked) {
    declared.forEach(option -> this.declared.put(option.name(), option));
    this.given = given;
    this.helpAsked = helpAsked;
  }

  /**
   * The given value or the mode's default; null where there is neither.
   *
   * @throws IllegalArgumentException for an option that the mode doesn't declare: what is read is
   *     in the help
   */
  @SuppressWarnings("unchecked") // options of one name are of one type
  public <T> T get(Option<T> option) {
    if (!declares(option)) {
      throw new IllegalArgumentException(option + " was not declared");
    }
    read.add(option.name());
    return (T) value(declared.get(option.name()));
  }

  /** As {@link #get(Option)}, with a value for an option that the mode lacks or leaves open. */
  public <T> T get(Option<T> option, T otherwise) {
    var value = declares(option) ? get(option) : null;
    return value == null ? otherwise : value;
  }

  /** The same options with another value for one of them. */
  public <T> Options with(Option<T> option, T value) {
    var other = new Options(List.copyOf(declared.values()), new HashMap<>(given), helpAsked);
    other.declared.put(option.name(), option);
    other.given.put(option.name(), value);
    return other;
  }

  /** The same options, with the values that {@code overrides} was given. */
  public Options with(Options overrides) {
    var other = new Options(List.copyOf(declared.values()), new HashMap<>(given), helpAsked);
    other.given.putAll(overrides.given);
    return other;
  }

  public boolean declares(Option<?> option) {
    return declared.containsKey(option.name());
  }

  /**
   * The declared options that the help lists but nothing has read. The mode's name is not among
   * them, since it chose the set.
   */
  public List<Option<?>> unread() {
    return declared.values().stream()
        .filter(o -> !read.contains(o.name()) && !o.name().equals(OptionSet.MODE.name()))
        .toList();
  }

  public boolean isGiven(Option<?> option) {
    return given.containsKey(option.name());
  }

  public boolean helpAsked() {
    return helpAsked;
  }

  /** Every option with the value in force, on one line, in the order of declaration. */
  public String line() {
    return line(o -> value(o) != null);
  }

  /** As {@link #line()}, without the defaults that are off or have no effect on this run. */
  public String lineOfApplying() {
    return line(o -> isGiven(o) || (isOn(o) && o.applies().test(this)));
  }

  /** As {@link #line()}, with only the options that have another value in {@code other}. */
  public String lineUnlike(Options other) {
    return line(o -> !Objects.equals(value(o), other.value(o)));
  }

  /** Whether the mode has the option, with a value other than 0, false, none or nothing. */
  boolean isOn(Option<?> option) {
    return declares(option) && !OFF.contains(Option.show(value(declared.get(option.name()))));
  }

  private String line(Predicate<Option<?>> shown) {
    return declared.values().stream()
        .filter(shown)
        .map(o -> o.name() + "=" + quoted(Option.show(value(o))))
        .collect(Collectors.joining(" "));
  }

  private Object value(Option<?> option) {
    return given.getOrDefault(option.name(), option.fallback());
  }

  private static String quoted(String value) {
    return value.matches("[^\\s'\"]+") ? value : "'" + value + "'";
  }
}
