package io.rutile.region;

import java.util.List;

/**
 * Parts of a region by which large scans are divided.
 *
 * @param version grows with each change of the bounds
 * @param bounds encoded keys, ascending: the region's start, what lies between, its end
 */
public record Buckets(long version, List<byte[]> bounds) {}
