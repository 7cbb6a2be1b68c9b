/**
 * Facts and safeguards of a service's process: its build identity, heap and control-group figures,
 * log rotation and crash handling; and what any process uses, from {@code /proc}. Never serves a
 * request.
 */
package dev.queencell.platform.process;
