package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.backup.export.ScanMode;
import io.rutile.client.Bytes;
import io.rutile.client.KeyReader;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.UnavailableException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.BackupGrpc;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.txn.raw.Crc64;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A range of adjacent keys, with checks that read them in various ways and compare the results with
 * a model. Each check throws {@link UnavailableException} if a fault prevents the read.
 *
 * @param keys all keys of the range, in ascending order
 */
record AdjacentKeys(Testbed bed, boolean raw, List<Bytes> keys) {
  /** The keys that one region holds, and the route to its leader. */
  record Slice(AdjacentKeys run, Context context) {
    ByteString start() {
      return run.requestKey(run.range().start());
    }

    ByteString end() {
      return run.requestKey(run.range().end());
    }

    TikvGrpc.TikvBlockingStub leader() {
      return run.bed.stub(context.getPeer());
    }

    void verifyChecksum(String what, long count, long crc64Xor, Map<Bytes, Bytes> model) {
      List<Bytes> present = run.present(model);
      long expected = 0;
      for (Bytes key : present) {
        expected ^=
            new Crc64()
                .update(run.requestKey(key).toByteArray())
                .update(model.get(key).toByteArray())
                .value();
      }
      assertThat(List.of(count, crc64Xor))
          .as("rows and CRC in %s of %s", what, run.range())
          .containsExactly((long) present.size(), expected);
    }
  }

  Range range() {
    return Range.of(keys.getFirst(), keys.getLast().concat(Bytes.of("\0")));
  }

  ByteString requestKey(Bytes key) {
    return bed.api().requestKey(raw, key);
  }

  List<Bytes> present(Map<Bytes, Bytes> model) {
    return keys.stream().filter(model::containsKey).toList();
  }

  List<Slice> slices() {
    List<Slice> slices = new ArrayList<>();
    for (RegionInfo info : bed.regions()) {
      List<Bytes> regionKeys =
          keys.stream()
              .filter(key -> Testbed.contains(info.region(), bed.api().regionKey(raw, key)))
              .toList();
      if (!regionKeys.isEmpty() && info.leader() != null) {
        slices.add(
            new Slice(
                new AdjacentKeys(bed, raw, regionKeys),
                bed.api().context(info.region(), info.leader())));
      }
    }
    requireServed(
        slices.stream().mapToInt(slice -> slice.run.keys.size()).sum() == keys.size(),
        "PD lacks a region or its leader");
    return slices;
  }

  static void requireServed(boolean served, Object message) {
    if (!served) {
      throw new UnavailableException(message.toString());
    }
  }

  /**
   * Compacts the keys into the last level on every store, which runs the GC and TTL compaction
   * filters.
   */
  void compact() {
    byte[] start = bed.api().regionKey(raw, range().start());
    byte[] end = bed.api().regionKey(raw, range().end());
    List<CompletableFuture<Boolean>> stores =
        bed.cluster().memberStores().stream()
            .map(store ->
                CompletableFuture.supplyAsync(
                    () -> bed.admin().compact(store, start, end), Thread::startVirtualThread))
            .toList();
    requireServed(stores.stream().allMatch(CompletableFuture::join), "a compaction failed");
  }

  void checkGets(KeyReader reader, Map<Bytes, Bytes> model) {
    Map<Bytes, Bytes> found = new HashMap<>();
    keys.forEach(key -> reader.get(key).ifPresent(value -> found.put(key, value)));
    Testbed.assertSameRows("gets of " + range(), found, model);
  }

  void checkBatchAndScans(KeyReader reader, Map<Bytes, Bytes> model) {
    Testbed.assertSameRows("a batch get of " + range(), reader.getAll(keys), model);
    List<KeyValue> rows =
        present(model).stream().map(key -> new KeyValue(key, model.get(key))).toList();
    assertThat(reader.scan(range()).toList()).as("a scan").isEqualTo(rows);
    assertThat(reader.scan(range()).reverse().toList())
        .as("a reverse scan")
        .isEqualTo(rows.reversed());
    assertThat(reader.scan(range()).keysOnly().toList())
        .as("a key scan")
        .map(KeyValue::key)
        .isEqualTo(present(model));
  }

  /**
   * Checks the row count and checksum of a backup at {@code timestamp}, which is 0 for raw keys.
   */
  void checkBackup(long timestamp, Map<Bytes, Bytes> model) {
    for (Slice slice : slices()) {
      BackupRequest request =
          ScanMode.EXPORT
              .newRequest()
              .setClusterId(bed.connections().pd().clusterId())
              .setStartKey(slice.start())
              .setEndKey(slice.end())
              .setEndVersion(timestamp)
              .setIsRawKv(raw)
              .setCf(raw ? "default" : "")
              .setDstApiVersion(bed.api().version)
              .build();
      List<BackupResponse> responses = new ArrayList<>();
      BackupGrpc.newBlockingStub(bed.channel(slice.context.getPeer()))
          .withDeadlineAfter(20, TimeUnit.SECONDS)
          .backup(request)
          .forEachRemaining(responses::add);
      // A store responds only for the regions that it still leads.
      requireServed(responses.size() == 1, responses);
      BackupResponse response = responses.getFirst();
      requireServed(
          !response.hasError()
              && response.getStartKey().equals(slice.start())
              && response.getEndKey().equals(slice.end()),
          response);
      long count = 0;
      long crc64Xor = 0;
      for (var file : response.getFilesList()) {
        count += file.getTotalKvs();
        crc64Xor ^= file.getCrc64Xor();
      }
      slice.verifyChecksum("a backup", count, crc64Xor, model);
    }
  }
}
