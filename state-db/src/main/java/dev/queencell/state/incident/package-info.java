/**
 * Asks the brokers for the tenants' incidents, keeps the open ones, and puts their notices into the
 * outbox. Sends no mail itself.
 */
package dev.queencell.state.incident;
