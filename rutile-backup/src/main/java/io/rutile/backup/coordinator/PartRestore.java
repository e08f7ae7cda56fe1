package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Randoms;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DownloadResponse;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Brings one part of a backup into the regions that have its range now. Each store with a replica
 * fetches the files by itself; then the leader has the region take them in. A region that changes
 * meanwhile refuses, and the rest of the range is tried again. Doing it twice does no harm. Used by
 * one thread.
 */
final class PartRestore {
  /** Names of errors that the next try would meet, too. */
  private static final List<String> LASTING =
      List.of("NotFound", "PermissionDenied", "FileCorrupted", "Corruption", "bad storage backend");

  private final Cluster cluster;
  private final Keys keys;
  private final StorageBackend storage;
  private final CipherInfo cipher;

  PartRestore(Cluster cluster, Keys keys, StorageBackend storage, CipherInfo cipher) {
    this.cluster = cluster;
    this.keys = keys;
    this.storage = storage;
    this.cipher = cipher;
  }

  void run(Part part) {
    byte[] start = keys.inRegion(part.start().toByteArray());
    byte[] end = keys.inRegion(part.end().toByteArray());
    RegionWalk.run(
            cluster.pd(),
            start,
            end,
            (region, leader, from) -> restore(part, region, leader, from, end))
        .ifPresent(reason -> {
          throw failed(reason);
        });
  }

  private static ToolException failed(String reason) {
    return new ToolException(
        "the restore cannot go on: " + reason + "; once that is mended, run it again");
  }

  /** Empty when the region has its share of the part. */
  private Optional<String> restore(
      Part part, RegionInfo region, Peer leader, byte[] from, byte[] end) {
    byte[] to = Bytes.smallerEnd(region.region().getEndKey().toByteArray(), end);
    List<SSTMeta> fetched = new ArrayList<>();
    for (File file : part.files()) {
      SSTMeta meta = meta(file, region, from, to);
      Range range = null;
      for (Peer peer : region.region().getPeersList()) {
        DownloadResponse response = fetch(file, meta, peer);
        if (response.hasError()) {
          String reason = response.getError().getMessage();
          if (LASTING.stream().anyMatch(reason::contains)) {
            throw failed(reason);
          }
          return Optional.of(reason);
        }
        range = response.getIsEmpty() ? null : response.getRange();
      }
      if (range != null) {
        fetched.add(meta.toBuilder().setRange(withoutVersions(range)).build());
      }
    }
    if (fetched.isEmpty()) {
      return Optional.empty();
    }
    return cluster
        .stores()
        .ingest(
            MultiIngestRequest.newBuilder()
                .setContext(RegionCuts.context(region, leader))
                .addAllSsts(fetched)
                .build())
        .map(Error::getMessage);
  }

  private DownloadResponse fetch(File file, SSTMeta meta, Peer peer) {
    return cluster
        .stores()
        .download(
            peer.getStoreId(),
            DownloadRequest.newBuilder()
                .setSst(meta)
                .setName(file.getName())
                .setStorageBackend(storage)
                .setCipherInfo(cipher)
                .setIsRawKv(keys.raw())
                .build());
  }

  private static SSTMeta meta(File file, RegionInfo region, byte[] from, byte[] end) {
    byte[] id = new byte[16];
    Randoms.secure().nextBytes(id);
    return SSTMeta.newBuilder()
        .setUuid(ByteString.copyFrom(id))
        .setCfName(file.getCf())
        .setLength(file.getSize())
        .setCipherIv(file.getCipherIv())
        .setRegionId(region.region().getId())
        .setRegionEpoch(region.region().getRegionEpoch())
        .setRange(
            Range.newBuilder().setStart(ByteString.copyFrom(from)).setEnd(ByteString.copyFrom(end)))
        .setEndKeyExclusive(true)
        .build();
  }

  private Range withoutVersions(Range range) {
    return Range.newBuilder()
        .setStart(ByteString.copyFrom(keys.withoutVersion(range.getStart().toByteArray())))
        .setEnd(ByteString.copyFrom(keys.withoutVersion(range.getEnd().toByteArray())))
        .build();
  }
}
