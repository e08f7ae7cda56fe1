package io.rutile.engine.api;

import io.rutile.base.bytes.KeyRange;

/**
 * A range whose disk space is held by deleted data.
 *
 * @param deletedShare how much of it, from 0 to 1
 */
public record SparseRange(Cf cf, KeyRange range, double deletedShare) {}
