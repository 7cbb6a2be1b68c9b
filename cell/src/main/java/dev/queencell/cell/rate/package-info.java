/**
 * Judges whether a load test held its rate, so that the load generator and the reports agree.
 *
 * <p>Never verifies a message.
 */
package dev.queencell.cell.rate;
