package io.rutile.engine.api;

/**
 * What an engine takes of the disk.
 *
 * @param usedBytes bytes on disk, write-ahead logs included
 * @param unflushedBytes of these, what is in memory and in write-ahead logs only: its files are yet
 *     to be written
 */
public record DiskUse(long usedBytes, long unflushedBytes) {}
