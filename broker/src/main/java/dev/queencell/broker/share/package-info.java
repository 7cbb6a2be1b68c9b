/**
 * Divides a broker's resources fairly among its tenants: heap for requests in flight, and permits
 * and CPU time for long-running work.
 *
 * <p>Identifies tenants only by their id, and does not depend on what their requests do.
 */
package dev.queencell.broker.share;
