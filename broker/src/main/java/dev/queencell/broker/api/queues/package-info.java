/**
 * The HTTP routes that create, configure, show, purge and delete queues, and that report to proxies
 * what each tenant stores (its inventory).
 */
package dev.queencell.broker.api.queues;
