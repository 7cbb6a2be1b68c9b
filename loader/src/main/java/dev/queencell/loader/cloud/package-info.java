/**
 * Owns the modes with tenants, against a proxy or a broker: {@code cloud}, with paced producers and
 * their consumers, and {@code work}, with workers on a queue of jobs. Every message is accounted
 * for.
 */
package dev.queencell.loader.cloud;
