package io.rutile.backup.export;

import com.google.protobuf.ByteString;
import io.rutile.backup.limit.MemoryReservation;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.region.RegionSnapshot;
import java.util.ArrayList;
import java.util.List;

/** Reads a snapshot as a backup does, for tests outside this package. */
public final class BackupProbe {
  private BackupProbe() {}

  /** Returns the rows that changed in (afterTs, toTs]. A Delete has an empty value. */
  public static List<KvPair> readTxnRows(
      RegionSnapshot snapshot, KeyRange encodedRange, long afterTs, long toTs) {
    BackupRequest request =
        BackupRequest.newBuilder().setStartVersion(afterTs).setEndVersion(toTs).build();
    return read(new Format(request, APIVersion.V1), snapshot, encodedRange, 0);
  }

  /** Returns the RawKV entries that have not expired at {@code nowSeconds}. */
  public static List<KvPair> readRawRows(
      RegionSnapshot snapshot, APIVersion api, KeyRange userKeys, long nowSeconds) {
    BackupRequest request =
        BackupRequest.newBuilder().setIsRawKv(true).setDstApiVersion(api).build();
    Format format = new Format(request, api);
    return read(format, snapshot, format.encode(userKeys.start(), userKeys.end()), nowSeconds);
  }

  private static List<KvPair> read(
      Format format, RegionSnapshot snapshot, KeyRange encodedRange, long nowSeconds) {
    List<KvPair> pairs = new ArrayList<>();
    try (MemoryReservation memory = new MemoryReservation(MemoryQuota.unlimited(), Clock.system());
        Rows rows = format.rows(snapshot, encodedRange, nowSeconds, memory)) {
      for (List<Row> batch = rows.next(); !batch.isEmpty(); batch = rows.next()) {
        for (Row row : batch) {
          pairs.add(
              KvPair.newBuilder()
                  .setKey(ByteString.copyFrom(row.userKey()))
                  .setValue(ByteString.copyFrom(row.userValue()))
                  .build());
        }
      }
    }
    return pairs;
  }
}
