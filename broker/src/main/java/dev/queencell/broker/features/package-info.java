/**
 * What the broker offers beyond queues, one package for each feature. A feature builds on the core,
 * registers its routes, and closes. The core imports none of them.
 */
package dev.queencell.broker.features;
