package dev.queencell.loader.run;

import dev.queencell.loader.options.Options;
import java.io.PrintStream;
import java.util.Map;

/**
 * The inputs with which a load mode is run: its parsed options and its surroundings, such as the
 * output stream.
 *
 * @param terminal whether the output is a terminal
 */
public record Invocation(
    Options options,
    Map<String, String> environment,
    PrintStream out,
    boolean terminal,
    Interruption interruption) {}
