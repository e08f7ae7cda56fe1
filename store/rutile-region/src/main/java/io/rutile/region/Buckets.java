package io.rutile.region;

import java.util.List;

/**
 * The buckets of a region, used to divide large scans.
 *
 * @param version increases whenever the bounds change
 * @param bounds encoded keys, ascending, from the region's start key to its end key
 */
public record Buckets(long version, List<byte[]> bounds) {}
