package io.rutile.store.region;

/**
 * What one read looked at, in encoded keys.
 *
 * @param from the first key
 * @param to where it ended; equal to {@code from} for a single key, empty for the end of the region
 */
public record ReadRange(byte[] from, byte[] to) {}
