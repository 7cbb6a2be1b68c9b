/**
 * The HTTP server of every service: listening and stopping, normalising paths and methods,
 * compressed and unread bodies, and the choice of the thread that serves a request. Never defines a
 * route.
 */
package dev.queencell.http.server;
