package io.rutile.backup.coordinator;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.DataFileGroup;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.FileType;
import io.rutile.proto.backup.Metadata;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.Error;
import io.rutile.proto.importsstpb.KVMeta;
import io.rutile.proto.importsstpb.RewriteRule;
import io.rutile.proto.metapb.Peer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Brings a restored backup up to a later moment by the log of changes. Values come first, so that
 * no record is without its value. Used by one thread.
 */
public final class LogRestore {
  private record Logged(String object, DataFileInfo info) {}

  private final Cluster cluster;
  private final StorageBackend backend;
  private final ObjectStorage storage;
  private final CipherInfo cipher;

  public LogRestore(
      Cluster cluster, StorageBackend backend, ObjectStorage storage, CipherInfo cipher) {
    this.cipher = cipher;
    this.cluster = cluster;
    this.backend = backend;
    this.storage = storage;
  }

  /** Up to when the log is complete. */
  private long complete() {
    String name = "v1/global_checkpoint/central_global.ts";
    return storage.exists(name)
        ? Long.reverseBytes(ByteBuffer.wrap(storage.read(name)).getLong())
        : 0;
  }

  /**
   * @param from the moment of the backup
   * @param to the moment that is wanted; 0 for the last one
   * @return the moment that the cluster is at then
   */
  public long run(long from, long to) {
    long last = complete();
    long wanted = to == 0 ? last : to;
    if (Long.compareUnsigned(wanted, last) > 0) {
      throw new ToolException(
          last == 0 ? "the log is not complete yet" : "the log ends at " + Moment.text(last));
    }
    if (Long.compareUnsigned(wanted, from) < 0) {
      throw new ToolException("the backup is of " + Moment.text(from) + ", after that moment");
    }
    List<Logged> all = files();
    List<Logged> records =
        all.stream()
            .filter(file -> file.info().getCf().equals("write"))
            .filter(file -> file.info().getMaxTs() > from && file.info().getMinTs() <= wanted)
            .toList();
    long begin =
        records.stream()
            .mapToLong(file -> file.info().getMinBeginTsInDefaultCf())
            .min()
            .orElse(from);
    List<Logged> values =
        all.stream()
            .filter(file -> file.info().getCf().equals("default"))
            .filter(file -> file.info().getMaxTs() >= begin && file.info().getMinTs() <= wanted)
            .toList();
    try (Progress bar = cluster.progress("log", records.size() + values.size())) {
      for (Logged file : values) {
        apply(file, begin, wanted);
        bar.step();
      }
      for (Logged file : records) {
        apply(file, from + 1, wanted);
        bar.step();
      }
    }
    return wanted;
  }

  private List<Logged> files() {
    List<Logged> files = new ArrayList<>();
    for (String name : storage.list("v1/backupmeta/")) {
      try {
        for (DataFileGroup group : Metadata.parseFrom(storage.read(name)).getFileGroupsList()) {
          group
              .getDataFilesInfoList()
              .forEach(info -> files.add(new Logged(group.getPath(), info)));
        }
      } catch (InvalidProtocolBufferException e) {
        throw new ToolException(name + " is damaged");
      }
    }
    return files;
  }

  private void apply(Logged file, long startTs, long restoreTs) {
    byte[] from = KeyCodec.truncateTimestamp(file.info().getStartKey().toByteArray());
    byte[] last = KeyCodec.truncateTimestamp(file.info().getEndKey().toByteArray());
    RegionWalk.run(
            cluster.pd(),
            from,
            Bytes.next(last),
            (region, leader, rest) -> {
              Error refusal = apply(file, region, leader, startTs, restoreTs);
              if (refusal.hasStoreError()) {
                return Optional.of(refusal.getStoreError().getMessage());
              }
              if (!refusal.getMessage().isEmpty()) {
                throw new ToolException(refusal.getMessage());
              }
              return Optional.empty();
            })
        .ifPresent(reason -> {
          throw new ToolException("the log cannot be applied: " + reason);
        });
  }

  private Error apply(Logged file, RegionInfo region, Peer leader, long startTs, long restoreTs) {
    DataFileInfo info = file.info();
    KVMeta.Builder meta =
        KVMeta.newBuilder()
            .setName(file.object())
            .setRangeOffset(info.getRangeOffset())
            .setRangeLength(info.getRangeLength())
            .setLength(info.getLength())
            .setSha256(info.getSha256())
            .setCompressionType(info.getCompressionType())
            .setCf(info.getCf())
            .setIsDelete(info.getType() == FileType.Delete)
            .setStartTs(startTs)
            .setRestoreTs(restoreTs)
            .setStartKey(region.region().getStartKey())
            .setEndKey(region.region().getEndKey());
    if (info.hasFileEncryptionInfo()) {
      meta.setFileEncryptionInfo(info.getFileEncryptionInfo());
    }
    return cluster
        .stores()
        .apply(
            ApplyRequest.newBuilder()
                .setContext(RegionCuts.context(region, leader))
                .setStorageBackend(backend)
                .setCipherInfo(cipher)
                .addRewriteRules(RewriteRule.getDefaultInstance())
                .addMetas(meta)
                .build());
  }
}
