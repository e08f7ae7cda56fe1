package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a query's access to regions other than its own. */
class ExtraRegionsTest {
  private static final byte[] START = encoded("b");
  private static final byte[] END = encoded("p");

  private final TestStorage store = new TestStorage(APIVersion.V1, START, END);

  @AfterEach
  void close() {
    store.close();
  }

  private static byte[] encoded(String key) {
    return KeyCodec.encode(key.getBytes(StandardCharsets.UTF_8));
  }

  private boolean canOpen(String key) {
    return canOpen(key, Context.getDefaultInstance());
  }

  private ExtraRegions.OpenResult open(String key, Context context) {
    KeyRange keys = new KeyRange(encoded("f"), encoded("h"));
    return store
        .storage()
        .extraRegions()
        .open(context, ReadSpec.at(store.tso()), encoded(key), keys);
  }

  /** Returns the start and end of the key range that the rejection covers. */
  private List<byte[]> rejectedRange(String key) {
    ExtraRegions.OpenResult result = open(key, Context.getDefaultInstance());
    assertThat(result.snapshot()).isNull();
    return List.of(result.keys().start(), result.keys().end());
  }

  private boolean canOpen(String key, Context context) {
    try (@Nullable RegionSnapshot snapshot = open(key, context).snapshot()) {
      if (snapshot != null) {
        assertThat(snapshot.startKey()).isEqualTo(START);
        assertThat(snapshot.endKey()).isEqualTo(END);
      }
      return snapshot != null;
    }
  }

  @Test
  void aRegionIsFoundByItsKeys() {
    assertThat(canOpen("b")).isTrue();
    assertThat(canOpen("g", Context.newBuilder().setRegionId(7).setTerm(1).build())).isTrue();
    assertThat(canOpen("a")).isFalse();
    assertThat(canOpen("p")).isFalse();
    assertThat(rejectedRange("p")).containsExactly(END, Bytes.next(END));
  }

  @Test
  void onlyLeaderReadsMayOpenOtherRegions() {
    assertThat(canOpen("g", Context.newBuilder().setStaleRead(true).build())).isFalse();
    assertThat(canOpen("g", Context.newBuilder().setReplicaRead(true).build())).isFalse();
  }

  /**
   * The lock is not in the snapshot yet, and the transaction may commit below the read timestamp.
   */
  @Test
  void aMemoryLockBlocksTheWholeRequestedRange() {
    store.raftKv().holdProposals();
    ByteString key = ByteString.copyFromUtf8("fine");
    var prewrite =
        store
            .storage()
            .txn()
            .prewrite(
                PrewriteRequest.newBuilder()
                    .setContext(Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID))
                    .setStartVersion(store.tso())
                    .setLockTtl(3_000)
                    .setPrimaryLock(key)
                    .setUseAsyncCommit(true)
                    .addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(key).setValue(key))
                    .build());
    while (store.raftKv().heldProposals() == 0) {
      Thread.onSpinWait();
    }
    assertThat(rejectedRange("g")).containsExactly(encoded("f"), encoded("h"));
    store.raftKv().releaseProposals();
    assertThat(await(prewrite).getErrorsList()).isEmpty();
    assertThat(canOpen("g")).isTrue();
  }

  @Test
  void aFlashbackBlocksLaterReads() {
    RegionContext region = RegionContext.of(Context.getDefaultInstance());
    store.raftKv().setFlashback(region, store.tso());
    assertThat(rejectedRange("g")).containsExactly(START, END);
    store.raftKv().setFlashback(region, 0);
    assertThat(canOpen("g")).isTrue();
  }
}
