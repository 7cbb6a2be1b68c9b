package dev.queencell.state.control;

/** The result of a find-or-create call: the value, and whether the call created it. */
public record Made<T>(T value, boolean created) {}
