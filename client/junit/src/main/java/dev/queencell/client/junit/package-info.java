/**
 * A real broker for an application's tests; start at {@link dev.queencell.client.junit.QueenTest}.
 * Broker and PostgreSQL run in processes of their own, and put nothing on the tests' class path.
 */
@NullMarked
package dev.queencell.client.junit;

import org.jspecify.annotations.NullMarked;
