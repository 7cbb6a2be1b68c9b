/**
 * Polls the brokers for tenants' incidents (such as stalled consumer groups), stores the open ones,
 * and puts their notices into the mail outbox. Sends no mail itself.
 */
package dev.queencell.state.features.incident;
