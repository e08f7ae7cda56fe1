package io.rutile.store.heal;

/**
 * The progress of a store's scrub, the background verification that the {@link Scrubber} runs. The
 * JSON of this record is a public API.
 *
 * @param percent the progress of the running scrub, by estimated bytes; 0 if none is running
 * @param files the number of files verified by the running or last scrub since the store started
 * @param regions the number of regions for which the scrub has started a consistency check
 * @param skipped the number of files and regions that could not be checked
 * @param finishedMillis when the last scrub finished; 0 if none has finished
 */
public record ScrubStatus(
    boolean running, int percent, long files, long regions, long skipped, long finishedMillis) {}
