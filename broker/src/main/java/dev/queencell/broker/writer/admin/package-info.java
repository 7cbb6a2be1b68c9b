/**
 * Applies management requests ({@code QueueAdmin}, {@code GroupAdmin}), and builds the immutable
 * snapshots that other threads show (all other classes). It runs on the writer thread, which serves
 * all tenants, so long work comes in short steps. Changes go to the open commit. A {@code Timeline}
 * maps the stored times in a snapshot to the wall clock.
 */
package dev.queencell.broker.writer.admin;
