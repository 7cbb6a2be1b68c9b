/**
 * The load mode {@code cm}, which simulates a hotel channel manager's pipeline of four queues: its
 * topology, its input, its workers, its stage logs and their verification.
 */
package dev.queencell.loader.pipeline;
