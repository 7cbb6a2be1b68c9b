/**
 * Divides a broker's resources fairly among its tenants: heap for requests in flight, and permits
 * and CPU time for long-running work.
 *
 * <p>Identifies tenants only by their id, and does not depend on what their requests do.
 *
 * <p>A tenant's share of the heap for responses is charged the segments read for a pop, a pop's
 * messages, a list's reservation, the dead letters of a transaction, and a large response until its
 * client has taken it. A page that is larger than its reservation is read chunk by chunk, so a slow
 * client holds neither a permit nor a database session.
 *
 * <p>Permits alone would not protect a quiet tenant: a control group that reaches its CPU cap stops
 * all its processes for the rest of the period. So {@code WorkPace} slows the heavy tenants, unless
 * one is alone.
 */
package dev.queencell.broker.share;
