package io.rutile.client;

import java.util.Optional;

/**
 * The result of {@link RawKv#compareAndSwap}.
 *
 * @param swapped whether the new value was written
 * @param previous the value that the key had before, if it existed
 */
public record SwapResult(boolean swapped, Optional<Bytes> previous) {}
