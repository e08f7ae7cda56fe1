package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.RutileException;
import io.rutile.client.internal.route.RegionWalk;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.File;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DownloadResponse;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.metapb.Peer;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Restores the files of one backup. Every replica of a region downloads its share of a file group,
 * then the leader ingests it. Restoring a group is idempotent. Thread-safe.
 */
final class SstRestore {
  private static final int UUID_BYTES = 16;

  private final ClusterClient cluster;
  private final RegionWalk regions;
  private final KeyFormat keys;
  private final Backup backup;
  private final CipherInfo cipher;
  private final RandomGenerator random;

  SstRestore(ClusterClient cluster, CoordinatorContext context, Backup backup, CipherInfo cipher) {
    this.cluster = cluster;
    this.regions = context.regionWalk(cluster);
    this.keys = new KeyFormat(backup.isRaw(), backup.meta().getApiVersion());
    this.backup = backup;
    this.cipher = cipher;
    this.random = context.randoms().create("restore-" + cluster.timestamp());
  }

  void restore(FileGroup group) {
    KeyRange span = group.span();
    regions
        .run(keys.encode(span.start()), keys.encode(span.end()), slice -> restore(group, slice))
        .ifPresent(reason -> {
          throw StoreErrors.failed("restore", reason);
        });
  }

  private Optional<String> restore(FileGroup group, RegionWalk.Slice slice) {
    MultiIngestRequest.Builder ingest = MultiIngestRequest.newBuilder().setContext(slice.context());
    for (File file : group.files()) {
      DownloadRequest request = downloadRequest(file, slice);
      DownloadResponse response = download(slice.leader(), request);
      if (response.hasError()) {
        return Optional.of(response.getError().getMessage());
      }
      if (!response.getIsEmpty()) {
        downloadToFollowers(slice, request);
        ingest.addSsts(
            request.getSst().toBuilder()
                .setRange(withoutTimestamps(response.getRange()))
                .setEndKeyExclusive(false));
      }
    }
    return ingest.getSstsCount() == 0
        ? Optional.empty()
        : cluster.ingest(ingest.build()).map(Error::getMessage);
  }

  /**
   * Ignores transient failures, since a follower may be down. Before ingesting, the leader sends
   * the file to any follower that lacks it.
   */
  private void downloadToFollowers(RegionWalk.Slice slice, DownloadRequest request) {
    for (Peer peer : slice.region().getPeersList()) {
      if (peer.getStoreId() != slice.leader().getStoreId()) {
        DownloadResponse unused = download(peer, request);
      }
    }
  }

  /** Downloads a file to a peer. Returns a transient failure, and throws a permanent one. */
  private DownloadResponse download(Peer peer, DownloadRequest request) {
    DownloadResponse response;
    try {
      response = cluster.download(peer.getStoreId(), request);
    } catch (RutileException e) {
      DownloadResponse.Builder failed = DownloadResponse.newBuilder();
      failed.getErrorBuilder().setMessage(StoreErrors.transientMessage(e));
      return failed.build();
    }
    String error = response.getError().getMessage();
    if (StoreErrors.isPermanent(error)) {
      throw StoreErrors.failed("restore", "store " + peer.getStoreId() + ": " + error);
    }
    return response;
  }

  private DownloadRequest downloadRequest(File file, RegionWalk.Slice slice) {
    return DownloadRequest.newBuilder()
        .setSst(
            SSTMeta.newBuilder()
                .setUuid(newUuid())
                .setCfName(file.getCf())
                .setLength(file.getSize())
                .setCipherIv(file.getCipherIv())
                .setRegionId(slice.region().getId())
                .setRegionEpoch(slice.region().getRegionEpoch())
                .setRange(Range.newBuilder().setStart(slice.start()).setEnd(slice.end()))
                .setEndKeyExclusive(true))
        .setName(file.getName())
        .setStorageBackend(backup.backend())
        .setCipherInfo(cipher)
        .setIsRawKv(keys.raw())
        .build();
  }

  private synchronized ByteString newUuid() {
    byte[] uuid = new byte[UUID_BYTES];
    random.nextBytes(uuid);
    return ByteString.copyFrom(uuid);
  }

  /** Returns the range from the first to the last key, inclusive. */
  private Range withoutTimestamps(Range range) {
    return Range.newBuilder()
        .setStart(keys.withoutTimestamp(range.getStart()))
        .setEnd(keys.withoutTimestamp(range.getEnd()))
        .build();
  }
}
