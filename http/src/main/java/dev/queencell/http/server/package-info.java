/**
 * The HTTP server of every service: listening and stopping, one spelling of paths and methods,
 * compressed and unread bodies, and which thread serves a request. Never defines a route.
 */
package dev.queencell.http.server;
