package io.rutile.engine.api;

/**
 * What a compaction of a range would read, in bytes on disk.
 *
 * @param rangeBytes of the range itself
 * @param fileBytes of the whole files that overlap it, all of which are rewritten
 */
public record CompactionCost(long rangeBytes, long fileBytes) {}
