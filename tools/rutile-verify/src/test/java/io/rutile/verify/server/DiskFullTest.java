package io.rutile.verify.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.rutile.cli.testing.OneNode;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteRequest;
import io.rutile.proto.importsstpb.WriteResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a store that reaches its configured capacity. Writes must fail with disk_full, new
 * transactions first, while reads continue. Acknowledged data must survive a restart, and writes
 * must resume once there is space.
 */
class DiskFullTest {
  private static final int VALUE_BYTES = 128 << 10;

  @TempDir Path directory;

  private final List<byte[]> acknowledged = new ArrayList<>();

  @Test
  void writesFailReadsContinueAndNothingIsLost() {
    Map<String, String> settings = new HashMap<>();
    settings.put("raft-engine.target-file-size", "1MB");
    settings.put("raftstore.capacity", "96MB");
    settings.put("storage.reserve-space", "64MB");
    try (OneNode node = OneNode.start(directory, settings);
        OneNode.Client client = node.client()) {
      Context context = client.context(key(0));
      assertThat(prewriteHitsDiskFull(client, context, 10)).isFalse();
      fill(client, context);
      assertThat(importError(client, context)).contains("DiskSpaceNotEnough");
      assertNothingLost(client, context);
      assertThat(node.fatalErrors).isEmpty();
    }
    try (OneNode node = OneNode.start(directory, settings);
        OneNode.Client client = node.client()) {
      Context context = client.context(key(0));
      assertNothingLost(client, context);
      fill(client, context);
      assertNothingLost(client, context);
    }
    settings.put("raftstore.capacity", "0");
    try (OneNode node = OneNode.start(directory, settings);
        OneNode.Client client = node.client()) {
      Context context = client.context(key(0));
      assertNothingLost(client, context);
      assertThat(put(client, context)).isTrue();
      assertThat(prewriteHitsDiskFull(client, context, 30_000)).isFalse();
    }
  }

  /**
   * Writes until both raw writes and transactions are rejected, repeating if a compaction frees
   * space. Transactions have the lower threshold.
   */
  private void fill(OneNode.Client client, Context context) {
    await()
        .atMost(60, TimeUnit.SECONDS)
        .until(() -> {
          while (put(client, context)) {
            assertThat(acknowledged.size()).as("the disk never gets full").isLessThan(2_000);
          }
          return prewriteHitsDiskFull(client, context, 10_000 + acknowledged.size());
        });
  }

  /** Returns whether the write succeeded. A failure must be disk_full. */
  private boolean put(OneNode.Client client, Context context) {
    int i = acknowledged.size();
    byte[] value = new byte[VALUE_BYTES];
    new Random(i).nextBytes(value);
    RawPutResponse response =
        client
            .tikv()
            .rawPut(
                RawPutRequest.newBuilder()
                    .setContext(context)
                    .setKey(ByteString.copyFrom(key(i)))
                    .setValue(ByteString.copyFrom(value))
                    .build());
    if (response.hasRegionError()) {
      assertThat(response.getRegionError().hasDiskFull()).as(response.toString()).isTrue();
      return false;
    }
    assertThat(response.getError()).isEmpty();
    acknowledged.add(value);
    return true;
  }

  /** Prewrites a new transaction, and returns whether it was rejected with disk_full. */
  private static boolean prewriteHitsDiskFull(
      OneNode.Client client, Context context, long startTs) {
    ByteString key = ByteString.copyFromUtf8("key-of-txn-" + startTs);
    return client
        .tikv()
        .kvPrewrite(
            PrewriteRequest.newBuilder()
                .setContext(context)
                .addMutations(
                    Mutation.newBuilder()
                        .setOp(Op.Put)
                        .setKey(key)
                        .setValue(ByteString.copyFromUtf8("v")))
                .setPrimaryLock(key)
                .setStartVersion(startTs)
                .setLockTtl(3000)
                .build())
        .getRegionError()
        .hasDiskFull();
  }

  /**
   * Starts an import and returns its error. Lightning stops on DiskSpaceNotEnough, and retries
   * other errors.
   */
  private static String importError(OneNode.Client client, Context context) {
    CompletableFuture<String> error = new CompletableFuture<>();
    StreamObserver<WriteRequest> stream =
        ImportSSTGrpc.newStub(client.tikv().getChannel())
            .write(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WriteResponse response) {
                    error.complete("");
                  }

                  @Override
                  public void onError(Throwable failure) {
                    error.complete(failure.toString());
                  }

                  @Override
                  public void onCompleted() {}
                });
    stream.onNext(
        WriteRequest.newBuilder()
            .setMeta(
                SSTMeta.newBuilder()
                    .setUuid(ByteString.copyFrom(new byte[16]))
                    .setRegionId(context.getRegionId())
                    .setRegionEpoch(context.getRegionEpoch()))
            .build());
    return error.join();
  }

  private void assertNothingLost(OneNode.Client client, Context context) {
    for (int i = 0; i < acknowledged.size(); i++) {
      RawGetRequest get =
          RawGetRequest.newBuilder()
              .setContext(context)
              .setKey(ByteString.copyFrom(key(i)))
              .build();
      assertThat(client.tikv().rawGet(get).getValue().toByteArray())
          .as("key %d", i)
          .isEqualTo(acknowledged.get(i));
    }
  }

  private static byte[] key(int i) {
    return ("key-%05d".formatted(i)).getBytes(UTF_8);
  }
}
