package io.rutile.engine.api;

import io.rutile.base.bytes.KeyRange;

/**
 * A data file of the engine that has failed verification.
 *
 * @param range a range that covers every key that the file holds or deletes
 * @param reason the engine's error message, including the file's path
 */
public record CorruptFile(String name, Cf cf, KeyRange range, String reason) {}
