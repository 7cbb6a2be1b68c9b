/**
 * Checks every file that git tracks against rules that no compiler enforces.
 *
 * <p>Ignores the code's behaviour. A rule is a pure function of a file and has a test that shows it
 * failing.
 */
package dev.queencell.tidy;
