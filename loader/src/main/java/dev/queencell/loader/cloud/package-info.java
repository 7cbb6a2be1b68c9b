/**
 * The multi-tenant load modes, against a proxy or a broker: {@code cloud}, with fixed-rate
 * producers and their consumers, and {@code work}, with workers on a queue of jobs. Every message
 * is verified.
 */
package dev.queencell.loader.cloud;
