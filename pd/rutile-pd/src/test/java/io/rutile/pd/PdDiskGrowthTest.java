package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.rutile.pd.core.RegionFile;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.PutResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** PD's files grow for hours before they are first truncated, and then stay within a bound. */
class PdDiskGrowthTest {
  private static final long MIB = 1 << 20;

  @TempDir Path directory;

  /** Writes as much as a PD does in about a day, and compacts as it does every hour. */
  @Test
  @Tag("night")
  void theRaftLogAndSnapshotLevelOff() throws Exception {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("/growth"))
            .setValue(ByteString.copyFrom(new byte[256]))
            .build();
    List<Long> sizes = new ArrayList<>();
    try (PdHarness pd = new PdHarness(directory)) {
      KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(pd.stub().getChannel());
      long revision = 0;
      for (int hour = 0; hour < 24; hour++) {
        if (revision > 0) {
          kv.compact(CompactionRequest.newBuilder().setRevision(revision).build()).get();
        }
        for (int batch = 0; batch < 20; batch++) {
          List<ListenableFuture<PutResponse>> puts =
              Stream.generate(() -> kv.put(put)).limit(200).toList();
          revision = Futures.allAsList(puts).get().getLast().getHeader().getRevision();
        }
        sizes.add(diskBytes() >> 10);
      }
    }

    System.out.println("disk use every hour, in KiB: " + sizes);
    assertThat(sizes).allMatch(kib -> kib < 16 * 1024);
    assertThat(sizes.getLast() - sizes.get(11)).as("KiB: %s", sizes).isLessThan(2048);
  }

  @Test
  void theRegionFileLevelsOff() throws IOException {
    try (RegionFile file = new RegionFile(directory.resolve("regions"))) {
      for (long id = 1; id <= 200_000; id++) {
        file.save(PdHarness.region(id, "a", "b", id, 1, 2, 3));
        file.delete(id - 100);
        if (id % 1000 == 0) {
          file.flush();
          assertThat(diskBytes()).isLessThanOrEqualTo(4 * MIB);
        }
      }
    }
  }

  private long diskBytes() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }
}
