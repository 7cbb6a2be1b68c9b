/**
 * What the service offers beyond tenants, clusters, keys and plans, one package for each feature,
 * with its routes. The core imports none of them.
 */
package dev.queencell.state.features;
