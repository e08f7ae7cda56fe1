package io.rutile.engine.api;

/**
 * An engine's disk usage.
 *
 * @param usedBytes bytes on disk, including write-ahead logs
 * @param unflushedBytes the part of {@code usedBytes} that is only in memtables and write-ahead
 *     logs, and has yet to be flushed
 */
public record EngineDiskUsage(long usedBytes, long unflushedBytes) {}
