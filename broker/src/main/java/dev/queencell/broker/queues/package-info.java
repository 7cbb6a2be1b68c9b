/**
 * Creates, configures, shows, purges and deletes queues, and gives proxies the inventory of what
 * each tenant stores.
 */
package dev.queencell.broker.queues;
