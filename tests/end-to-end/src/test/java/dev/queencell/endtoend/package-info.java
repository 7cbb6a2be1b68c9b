/**
 * Tests whole processes: kills and freezes real brokers, proxies and PostgreSQL servers while
 * clients use them.
 *
 * <p>The other modules and the pages under {@code docs/} define the expected behaviour.
 */
package dev.queencell.endtoend;
