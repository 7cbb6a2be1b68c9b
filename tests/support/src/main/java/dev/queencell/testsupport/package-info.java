/**
 * Gives every module's tests a database per class, child processes that can be killed and frozen,
 * an HTTP client, waits for conditions, and failure on a logged error.
 *
 * <p>Owns no test data and knows no schema: each module supplies its own.
 */
package dev.queencell.testsupport;
