/**
 * Builds a load run's JSON result file (its record): the configuration, the host and its usage, the
 * build versions, the measurements and the verdict. Messages are verified elsewhere.
 */
package dev.queencell.loader.record;
