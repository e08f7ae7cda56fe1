package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.backup.Local;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.Error;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.KVMeta;
import io.rutile.proto.importsstpb.RewriteRule;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Region;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applies log backup files in TiKV's format, with the requests of BR's PITR. */
class LogApplyTest {
  private static final int PADDING_BYTES = 7;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir static Path directory;

  private static StoreGroup stores;

  private final ByteArrayOutputStream log = new ByteArrayOutputStream();

  @BeforeAll
  static void start() throws Exception {
    stores = new StoreGroup(directory, 2, Map.of("cdc.min-ts-interval", "100ms"));
  }

  @AfterAll
  static void stop() throws Exception {
    stores.close();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private void event(String key, long timestamp, byte[] value) {
    byte[] versioned = KeyCodec.encode(bytes(key), timestamp);
    log.writeBytes(
        ByteBuffer.allocate(8 + versioned.length + value.length)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putInt(versioned.length)
            .put(versioned)
            .putInt(value.length)
            .put(value)
            .array());
  }

  private static byte[] put(String value) {
    return new Write(WriteType.PUT, 1, bytes(value)).encode();
  }

  /** Stores the file at an offset inside a larger object. */
  private KVMeta.Builder writeLogFile(String name) throws Exception {
    byte[] compressed = Zstd.compress(log.toByteArray());
    ByteArrayOutputStream object = new ByteArrayOutputStream();
    object.writeBytes(new byte[PADDING_BYTES]);
    object.writeBytes(compressed);
    object.writeBytes(new byte[PADDING_BYTES]);
    Files.write(directory.resolve(name), object.toByteArray());
    return KVMeta.newBuilder()
        .setName(name)
        .setCf("write")
        .setRangeOffset(PADDING_BYTES)
        .setRangeLength(compressed.length)
        .setLength(log.size())
        .setCompressionType(CompressionType.ZSTD)
        .setSha256(
            ByteString.copyFrom(MessageDigest.getInstance("SHA-256").digest(log.toByteArray())));
  }

  private static Error apply(KVMeta.Builder meta, Context context) {
    ApplyRequest request =
        ApplyRequest.newBuilder()
            .addMetas(meta)
            .addRewriteRules(
                RewriteRule.newBuilder()
                    .setOldKeyPrefix(ByteString.copyFromUtf8("old"))
                    .setNewKeyPrefix(ByteString.copyFromUtf8("new")))
            .setStorageBackend(
                StorageBackend.newBuilder()
                    .setLocal(Local.newBuilder().setPath(directory.toString())))
            .setContext(context)
            .build();
    return ImportSSTGrpc.newBlockingStub(stores.channel(context.getPeer().getStoreId()))
        .apply(request)
        .getError();
  }

  private static String get(String key, long timestamp) {
    return stores
        .get(stores.leader(KeyCodec.encode(bytes(key))), bytes(key), timestamp)
        .getValue()
        .toStringUtf8();
  }

  @Test
  void appliesOnlyEventsInTheTimeWindow() throws Exception {
    long first = stores.pd.timestamp();
    long second = stores.pd.timestamp();
    long third = stores.pd.timestamp();
    event("old1", first, put("too old"));
    event("old1", second, put("1"));
    event("old1", third, put("too new"));
    event("old2", second, new Write(WriteType.LOCK, 1, null).encode());
    KVMeta.Builder meta = writeLogFile("good.log").setStartTs(second).setRestoreTs(second);
    byte[] key = KeyCodec.encode(bytes("new1"));
    Context leader = stores.leader(key).build();
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(apply(meta, leader)).isEqualTo(Error.getDefaultInstance());
      assertThat(get("new1", third)).isEqualTo("1");
      assertThat(get("new1", first)).isEmpty();
      assertThat(get("new2", third)).isEmpty();
    }
    Context follower = stores.context(key, stores.followerStore(key)).build();
    assertThat(apply(meta, follower).getStoreError().hasNotLeader()).isTrue();
  }

  /** Restored writes have old timestamps, so TiCDC must not replicate them. */
  @Test
  void changeFeedsSkipRestoredWrites() throws Exception {
    byte[] key = KeyCodec.encode(bytes("newf"));
    long restored = stores.pd.timestamp();
    event("oldf", restored, put("1"));
    KVMeta.Builder meta = writeLogFile("feed.log").setRestoreTs(restored);
    Region region = stores.regionOf(key).getRegion();
    FeedReader.Key feed = new FeedReader.Key(1, region.getId());
    try (FeedReader reader = new FeedReader(stores.channel(stores.leaderStore(key)))) {
      reader.subscribe(1, region, restored - 1);
      await().atMost(TIMEOUT).until(() -> reader.resolvedTs(feed) > restored);
      assertThat(apply(meta, stores.leader(key).build())).isEqualTo(Error.getDefaultInstance());
      long seen = stores.commit(bytes("newg"), stores.prewrite(bytes("newg"), "2"));
      await().atMost(TIMEOUT).until(() -> reader.resolvedTs(feed) > seen);
      assertThat(reader.rows(1, region.getId()))
          .extracting(row -> row.getKey().toStringUtf8())
          .contains("newg")
          .doesNotContain("newf");
    }
    assertThat(get("newf", stores.pd.timestamp())).isEqualTo("1");
  }

  @Test
  void corruptFileIsRejectedWithoutWriting() throws Exception {
    long timestamp = stores.pd.timestamp();
    event("old8", timestamp, put("1"));
    Context leader = stores.leader(KeyCodec.encode(bytes("new8"))).build();
    KVMeta.Builder meta = writeLogFile("bad.log").setSha256(ByteString.copyFrom(new byte[32]));
    assertThat(apply(meta, leader).getMessage()).contains("bad.log is corrupt: sha256");
    assertThat(apply(meta.setName("none.log"), leader).getMessage()).contains("NotFound");
    assertThat(get("new8", timestamp)).isEmpty();
  }
}
