/**
 * The grants that limit an API key to named queues, timers and key-value pairs: their JSON, their
 * encoding between the services, and what they allow. Stores nothing, and knows no route.
 */
package dev.queencell.api.grant;
