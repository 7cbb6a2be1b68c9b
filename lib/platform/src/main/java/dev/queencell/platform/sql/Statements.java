package dev.queencell.platform.sql;

import dev.queencell.platform.Resources;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/**
 * Loads and caches named SQL statements from the {@code .sql} resources of a folder. The name
 * {@code reader} stands for the whole of {@code reader.sql}; {@code keys/revoke} stands for the
 * part of {@code keys.sql} that begins with the line {@code -- name: revoke}. Comments are sent
 * along, and show in PostgreSQL's own views. Thread-safe.
 */
public final class Statements {
  private static final String SECTION = "-- name: ";

  private final String folder;
  private final UnaryOperator<String> change;
  private final Map<String, String> byName = new ConcurrentHashMap<>();

  /**
   * @param folder a path from the root of the class path, with a slash at both ends
   */
  public Statements(String folder) {
    this(folder, UnaryOperator.identity());
  }

  private Statements(String folder, UnaryOperator<String> change) {
    this.folder = folder;
    this.change = change;
  }

  /** The same statements for the tables of another schema. */
  public Statements moved(String schema, String other) {
    return new Statements(folder, sql -> sql.replace(schema + ".", other + "."));
  }

  /** The statements in the package of a class. */
  public static Statements beside(Class<?> owner) {
    return new Statements("/" + owner.getPackageName().replace('.', '/') + "/");
  }

  /**
   * The statement of that name.
   *
   * @throws IllegalStateException when there is none
   */
  public String named(String name) {
    return byName.computeIfAbsent(name, this::read);
  }

  private String read(String name) {
    int slash = name.indexOf('/');
    if (slash < 0) {
      return file(name).strip();
    }
    var text = "\n" + file(name.substring(0, slash));
    var head = "\n" + SECTION + name.substring(slash + 1) + "\n";
    int begins = text.indexOf(head);
    if (begins < 0) {
      throw new IllegalStateException("no SQL statement " + folder + name);
    }
    int ends = text.indexOf("\n" + SECTION, begins + 1);
    return text.substring(begins + head.length(), ends < 0 ? text.length() : ends).strip();
  }

  private String file(String name) {
    return change.apply(Resources.text(folder + name + ".sql"));
  }
}
