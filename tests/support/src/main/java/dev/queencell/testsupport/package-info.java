/**
 * Shared test fixtures: a database per class, child processes that can be killed and frozen, an
 * HTTP client, polling for conditions, and failing on a logged error.
 *
 * <p>Contains no test data and no schema: each module supplies its own.
 */
package dev.queencell.testsupport;
