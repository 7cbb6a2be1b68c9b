/** The table of the limits of a plan, which tenant state and proxy both read. Enforces nothing. */
package dev.queencell.api.plan;
