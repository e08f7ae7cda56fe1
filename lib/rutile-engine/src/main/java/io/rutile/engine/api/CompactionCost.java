package io.rutile.engine.api;

/**
 * The input size of a range compaction, in bytes on disk.
 *
 * @param rangeBytes the size of the range itself
 * @param fileBytes the size of the files that overlap the range, which are rewritten in full
 */
public record CompactionCost(long rangeBytes, long fileBytes) {}
