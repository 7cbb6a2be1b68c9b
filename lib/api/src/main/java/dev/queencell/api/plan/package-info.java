/**
 * The table of the limits of a plan, and the headers and values in which the services exchange
 * limits and usage. Enforces nothing.
 */
package dev.queencell.api.plan;
