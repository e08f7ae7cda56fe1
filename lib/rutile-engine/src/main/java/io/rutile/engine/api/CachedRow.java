package io.rutile.engine.api;

/**
 * The newest state of a row that is kept for other readers.
 *
 * @param version what distinguishes it from older ones: the commit_ts of a transactional row that
 *     bears no lock, 0 of a raw one
 */
public record CachedRow(long version, byte[] value) {}
