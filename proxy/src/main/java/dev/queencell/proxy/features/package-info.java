/**
 * What the proxy offers beyond guarding and forwarding requests, one package for each feature. The
 * core imports none of them.
 */
package dev.queencell.proxy.features;
