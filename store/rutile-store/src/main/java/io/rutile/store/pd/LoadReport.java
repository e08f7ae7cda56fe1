package io.rutile.store.pd;

import io.rutile.proto.pdpb.PeerStat;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionLoad;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Computes the load statistics of a store heartbeat: the totals since the last heartbeat, and the
 * peers that are read hotspots. Leaders report writes in region heartbeats, but reads are reported
 * here because any peer may serve them. Owned by: the store heartbeat worker.
 */
public final class LoadReport {
  private static final int MAX_HOT_PEERS = 1_000;
  private static final long HOT_KEYS_PER_SECOND = 128;
  private static final long HOT_BYTES_PER_SECOND = 8L << 10;
  private static final long HOT_QUERIES_PER_SECOND = 128;

  private LoadReport() {}

  /** Fills in the load since the last call, {@code seconds} ago. */
  public static void fill(
      StoreStats.Builder stats, Collection<RegionHandle> handles, long seconds) {
    long span = Math.max(1, seconds);

    List<PeerStat> hot = new ArrayList<>();
    long readBytes = 0;
    long readKeys = 0;
    long writtenBytes = 0;
    long writtenKeys = 0;
    long gets = 0;
    long scans = 0;
    long writes = 0;
    for (RegionHandle handle : handles) {
      RegionLoad.Totals delta = handle.load().takeUnreported();
      readBytes += delta.readBytes();
      readKeys += delta.readKeys();
      writtenBytes += delta.writtenBytes();
      writtenKeys += delta.writtenKeys();
      gets += delta.gets();
      scans += delta.scans();
      writes += delta.writes();
      if (delta.readKeys() >= HOT_KEYS_PER_SECOND * span
          || delta.readBytes() >= HOT_BYTES_PER_SECOND * span
          || delta.reads() >= HOT_QUERIES_PER_SECOND * span) {
        hot.add(
            PeerStat.newBuilder()
                .setRegionId(handle.regionId())
                .setReadKeys(delta.readKeys())
                .setReadBytes(delta.readBytes())
                .setQueryStats(RegionReporter.queries(delta).toBuilder().clearPut())
                .build());
      }
    }

    hot.sort(Comparator.comparingLong(PeerStat::getReadBytes).reversed());
    stats
        .setBytesRead(readBytes)
        .setKeysRead(readKeys)
        .setBytesWritten(writtenBytes)
        .setKeysWritten(writtenKeys)
        .setQueryStats(
            RegionReporter.queries(new RegionLoad.Totals(gets, scans, 0, 0, writes, 0, 0)))
        .addAllPeerStats(hot.subList(0, Math.min(MAX_HOT_PEERS, hot.size())));
  }
}
