/**
 * Looks after a service's process: its build identity, allocation, log volume and crash message.
 * Never serves a request.
 */
package dev.queencell.platform.process;
