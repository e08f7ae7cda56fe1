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
import java.util.HashMap;
import java.util.Map;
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

  /**
   * The downloads that await their ingest. A retry repeats only those that failed, because a store
   * keeps an unused copy until its region changes.
   */
  private static final class Staged {
    final Map<File, ByteString> uuids = new HashMap<>();
    final Map<Download, DownloadResponse> downloads = new HashMap<>();

    void clear() {
      uuids.clear();
      downloads.clear();
    }
  }

  private record Download(long storeId, DownloadRequest request) {}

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
    Staged staged = new Staged();
    regions
        .run(
            keys.encode(span.start()),
            keys.encode(span.end()),
            slice -> restore(group, slice, staged))
        .ifPresent(reason -> {
          throw StoreErrors.failed("restore", reason);
        });
  }

  private Optional<String> restore(FileGroup group, RegionWalk.Slice slice, Staged staged) {
    MultiIngestRequest.Builder ingest = MultiIngestRequest.newBuilder().setContext(slice.context());
    for (File file : group.files()) {
      DownloadRequest request =
          downloadRequest(file, slice, staged.uuids.computeIfAbsent(file, _ -> newUuid()));
      DownloadResponse response = download(slice.leader(), request, staged);
      if (response.hasError()) {
        return Optional.of(response.getError().getMessage());
      }
      if (!response.getIsEmpty()) {
        Optional<String> failure = downloadToFollowers(slice, request, staged);
        if (failure.isPresent()) {
          return failure;
        }
        ingest.addSsts(
            request.getSst().toBuilder()
                .setRange(withoutTimestamps(response.getRange()))
                .setEndKeyExclusive(false));
      }
    }
    return ingest.getSstsCount() == 0 ? Optional.empty() : ingest(ingest.build(), staged);
  }

  /** Forgets the files unless the ingest was refused, since applying it deletes them. */
  private Optional<String> ingest(MultiIngestRequest request, Staged staged) {
    boolean isRefused = false;
    try {
      Optional<Error> error = cluster.ingest(request);
      isRefused = error.filter(e -> e.hasServerIsBusy() || e.hasNotLeader()).isPresent();
      return error.map(Error::getMessage);
    } finally {
      if (!isRefused) {
        staged.clear();
      }
    }
  }

  /**
   * Returns the reason to retry, if any. Between Rutile stores a follower may be down: the leader
   * sends the file to any follower that lacks it, or a snapshot later. A TiKV leader sends no file,
   * and a TiKV follower panics at an ingest whose file it lacks.
   */
  private Optional<String> downloadToFollowers(
      RegionWalk.Slice slice, DownloadRequest request, Staged staged) {
    for (Peer peer : slice.region().getPeersList()) {
      if (peer.getStoreId() != slice.leader().getStoreId()) {
        DownloadResponse response = download(peer, request, staged);
        if (response.hasError()
            && !(cluster.runsRutile(peer.getStoreId())
                && cluster.runsRutile(slice.leader().getStoreId()))) {
          return Optional.of(
              "store " + peer.getStoreId() + ": " + response.getError().getMessage());
        }
      }
    }
    return Optional.empty();
  }

  /** Downloads a file to a peer. Returns a transient failure, and throws a permanent one. */
  private DownloadResponse download(Peer peer, DownloadRequest request, Staged staged) {
    Download download = new Download(peer.getStoreId(), request);
    DownloadResponse response = staged.downloads.get(download);
    if (response != null) {
      return response;
    }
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
    if (!response.hasError()) {
      staged.downloads.put(download, response);
    }
    return response;
  }

  private DownloadRequest downloadRequest(File file, RegionWalk.Slice slice, ByteString uuid) {
    return DownloadRequest.newBuilder()
        .setSst(
            SSTMeta.newBuilder()
                .setUuid(uuid)
                .setCfName(file.getCf())
                .setApiVersion(backup.meta().getApiVersion())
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
