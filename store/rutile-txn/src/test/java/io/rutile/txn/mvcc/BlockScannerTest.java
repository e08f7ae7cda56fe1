package io.rutile.txn.mvcc;

import static io.rutile.txn.testing.TestStorage.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.scan.RowBlocks;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests block scans: where a fill stops, the row order, and the effect of locks. */
class BlockScannerTest {
  private static final Context CONTEXT =
      Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();

  private final TestStorage store = new TestStorage(APIVersion.V1);

  @AfterEach
  void close() {
    store.close();
  }

  private void lock(long startTs, String key) {
    await(
        store
            .storage()
            .txn()
            .prewrite(
                PrewriteRequest.newBuilder()
                    .setContext(CONTEXT)
                    .setStartVersion(startTs)
                    .setLockTtl(3_000)
                    .setPrimaryLock(ByteString.copyFromUtf8(key))
                    .addMutations(
                        Mutation.newBuilder()
                            .setOp(Op.Put)
                            .setKey(ByteString.copyFromUtf8(key))
                            .setValue(ByteString.copyFromUtf8("value of " + key)))
                    .build()));
  }

  private long put(String key) {
    long startTs = store.tso();
    lock(startTs, key);
    long commitTs = store.tso();
    await(
        store
            .storage()
            .txn()
            .commit(
                CommitRequest.newBuilder()
                    .setContext(CONTEXT)
                    .setStartVersion(startTs)
                    .setCommitVersion(commitTs)
                    .addKeys(ByteString.copyFromUtf8(key))
                    .build()));
    return commitTs;
  }

  /** Returns the keys of each successive fill. */
  private List<List<String>> fills(boolean backward, String start, String end, int rows) {
    List<List<String>> fills = new ArrayList<>();
    try (RegionSnapshot snapshot =
            await(store.raftKv().snapshot(RegionContext.of(CONTEXT), ReadGuard.LEADER));
        BlockScanner scanner = scanner(snapshot, backward)) {
      scanner.begin(start.getBytes(UTF_8), end.getBytes(UTF_8));
      RowBlock block = new RowBlock();
      boolean more = true;
      while (more) {
        block.clear();
        more = scanner.fill(block, rows);
        fills.add(keys(block));
      }
    }
    return fills;
  }

  private BlockScanner scanner(RegionSnapshot snapshot, boolean backward) {
    return new RowBlocks(snapshot, ReadSpec.at(store.tso()), backward, false, new ReadStatistics());
  }

  private static List<String> keys(RowBlock block) {
    List<String> keys = new ArrayList<>();
    for (int row = 0; row < block.size(); row++) {
      keys.add(new String(block.key(row), UTF_8));
    }
    return keys;
  }

  @Test
  void getsSeekToDistantRowsAndStepToNearbyOnes() {
    List<String> allKeys = IntStream.range(1000, 1700).mapToObj(String::valueOf).toList();
    allKeys.forEach(this::put);
    List<String> distantKeys = IntStream.range(0, 50).mapToObj(i -> allKeys.get(10 * i)).toList();
    List<String> adjacentKeys = allKeys.subList(500, 700);
    ReadStatistics statistics = new ReadStatistics();
    RowBlock block = new RowBlock();
    try (RegionSnapshot snapshot =
            await(store.raftKv().snapshot(RegionContext.of(CONTEXT), ReadGuard.LEADER));
        BlockScanner scanner =
            new RowBlocks(snapshot, ReadSpec.at(store.tso()), false, false, statistics)) {
      distantKeys.forEach(key -> scanner.get(key.getBytes(UTF_8), block));
      assertThat(statistics.write().next).isLessThan(2L * distantKeys.size());

      adjacentKeys.forEach(key -> scanner.get(key.getBytes(UTF_8), block));
      assertThat(statistics.write().seek).isLessThan(distantKeys.size() + 20L);
    }
    assertThat(keys(block))
        .isEqualTo(Stream.concat(distantKeys.stream(), adjacentKeys.stream()).toList());
  }

  @Test
  void fillsReturnRowsInOrderUpToTheLimit() {
    for (String key : List.of("a", "b", "c", "d", "e")) {
      put(key);
    }
    assertThat(fills(false, "a", "e", 3)).containsExactly(List.of("a", "b", "c"), List.of("d"));
    assertThat(fills(true, "b", "", 2))
        .containsExactly(List.of("e", "d"), List.of("c", "b"), List.of());
  }

  @Test
  void shortAndLongRowsKeepTheirOrderAcrossBatches() {
    List<String> allKeys =
        IntStream.range(100, 200).mapToObj(i -> i + (i % 45 == 0 ? "x".repeat(200) : "")).toList();
    allKeys.forEach(this::put);

    assertThat(fills(false, "1", "2", 70))
        .containsExactly(allKeys.subList(0, 70), allKeys.subList(70, 100));
    assertThat(fills(true, "1", "2", 70))
        .containsExactly(allKeys.subList(30, 100).reversed(), allKeys.subList(0, 30).reversed());
  }

  @Test
  void pointsAndRangesShareABlock() {
    long commitTs = put("a");
    put("b");
    try (RegionSnapshot snapshot =
            await(store.raftKv().snapshot(RegionContext.of(CONTEXT), ReadGuard.LEADER));
        BlockScanner scanner = scanner(snapshot, false)) {
      RowBlock block = new RowBlock();
      assertThat(scanner.get("b".getBytes(UTF_8), block)).isTrue();
      assertThat(scanner.get("a".getBytes(UTF_8), block)).isTrue();
      assertThat(scanner.get("x".getBytes(UTF_8), block)).isFalse();
      scanner.begin("a".getBytes(UTF_8), "b".getBytes(UTF_8));
      assertThat(scanner.fill(block, 10)).isFalse();
      assertThat(keys(block)).containsExactly("b", "a", "a");
      assertThat(block.commitTs(2)).isEqualTo(commitTs);
      int start = block.valueStart(2);
      assertThat(new String(block.values(), start, block.valueEnd(2) - start, UTF_8))
          .isEqualTo("value of a");
    }
  }

  @Test
  void rowsBeforeALockAreKept() {
    put("a");
    lock(store.tso(), "b");
    try (RegionSnapshot snapshot =
            await(store.raftKv().snapshot(RegionContext.of(CONTEXT), ReadGuard.LEADER));
        BlockScanner scanner = scanner(snapshot, false)) {
      RowBlock block = new RowBlock();
      scanner.begin("a".getBytes(UTF_8), "z".getBytes(UTF_8));
      assertThatThrownBy(() -> scanner.fill(block, 10)).isInstanceOf(TxnException.class);
      assertThat(keys(block)).containsExactly("a");
    }
  }
}
