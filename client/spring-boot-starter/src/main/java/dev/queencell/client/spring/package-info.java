/**
 * The Spring Boot starter: properties, a {@link dev.queencell.client.spring.QueenTemplate}, {@link
 * dev.queencell.client.spring.QueenListener} methods and health. It ties sends to the application's
 * transactions, on PostgreSQL through an outbox, and leaves all other message handling to the
 * client library.
 */
@NullMarked
package dev.queencell.client.spring;

import org.jspecify.annotations.NullMarked;
