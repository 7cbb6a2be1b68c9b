/**
 * The Spring Boot starter: properties, a {@link dev.queencell.client.spring.QueenTemplate}, {@link
 * dev.queencell.client.spring.QueenListener} methods and health. It only wires up the client
 * library, which does all message handling.
 */
@NullMarked
package dev.queencell.client.spring;

import org.jspecify.annotations.NullMarked;
