package io.rutile.engine.api;

import io.rutile.base.bytes.KeyRange;

/** A range in which deleted data still takes disk space. {@code deletedFraction} is from 0 to 1. */
public record SparseRange(Cf cf, KeyRange range, double deletedFraction) {}
