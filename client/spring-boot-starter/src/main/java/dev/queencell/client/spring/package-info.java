/**
 * The Spring Boot starter, for Boot 3.5 and 4: properties, a {@link
 * dev.queencell.client.spring.QueenTemplate}, {@link dev.queencell.client.spring.QueenListener}
 * methods and health. It only wires up the client library, which does all message handling.
 */
@NullMarked
package dev.queencell.client.spring;

import org.jspecify.annotations.NullMarked;
