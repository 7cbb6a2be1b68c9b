/**
 * Describes once what the services must agree on: the routes, the actions of SQS, the limits of a
 * plan, and how a request body is read. It also has the warm-up that broker and proxy share. The
 * module serves no request and enforces no limit.
 */
package dev.queencell.api;
