package dev.queencell.cell.plan;

/**
 * One computed setting of a process: a JVM flag, a PostgreSQL parameter or an environment variable.
 *
 * @param name the name that the process expects
 * @param value the value in that process's syntax
 * @param reason why this value, for {@code --explain}
 */
public record Setting(String name, String value, String reason) {}
