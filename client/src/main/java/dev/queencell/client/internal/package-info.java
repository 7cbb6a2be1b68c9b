/** The library's machinery, which is no part of its API. Each package below has one job. */
package dev.queencell.client.internal;
