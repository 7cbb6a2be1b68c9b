/**
 * The measurements of a load run: counters, latency histograms, the interval file, and the loader's
 * monitoring of its own saturation. The verdict is decided elsewhere.
 */
package dev.queencell.loader.measure;
