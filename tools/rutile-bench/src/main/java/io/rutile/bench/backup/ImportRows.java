package io.rutile.bench.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.log.LogConfig;
import io.rutile.base.log.Logging;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.Pair;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.importsstpb.WriteRequest;
import io.rutile.proto.importsstpb.WriteResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Loads rows into a single-store cluster by ingesting SST files, as {@code ADD INDEX} and Lightning
 * do. Half of each value is compressible. Prints a {@code RESULT ImportRows} line.
 *
 * <p>{@code java -cp 'rutile-cli/target/rutile/lib/*' io.rutile.bench.backup.ImportRows PD_ENDPOINT
 * MEGABYTES}
 */
public final class ImportRows {
  private static final int KEY_BYTES = 16;
  private static final int VALUE_BYTES = 200;
  private static final int BATCH_ROWS = 500;
  private static final int FILE_BYTES = 64 << 20;
  private static final double MEGABYTE = 1 << 20;

  private final ChannelPool channels;
  private final PdClient pd;
  private final SplittableRandom random = new SplittableRandom(1);
  private long nextKey;

  private ImportRows(ChannelPool channels, PdClient pd) {
    this.channels = channels;
    this.pd = pd;
  }

  public static void main(String[] arguments) throws InterruptedException {
    Logging.start(LogConfig.quiet());
    long bytes = Long.parseLong(arguments[1]) << 20;
    Clock clock = Clock.system();
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        PdClient pd =
            GrpcPdClient.connect(channels, List.of(arguments[0]), clock, Duration.ofMinutes(1))) {
      ImportRows rows = new ImportRows(channels, pd);
      long startNanos = clock.monotonicNanos();
      for (long remaining = bytes; remaining > 0; remaining -= FILE_BYTES) {
        rows.writeFile((int) Math.min(remaining, FILE_BYTES) / (KEY_BYTES + VALUE_BYTES));
      }
      double seconds = (clock.monotonicNanos() - startNanos) / (double) TimeUnit.SECONDS.toNanos(1);
      System.out.printf(
          Locale.ROOT,
          "RESULT ImportRows rows=%d mb=%.0f seconds=%.2f mb_per_s=%.0f%n",
          rows.nextKey,
          bytes / MEGABYTE,
          seconds,
          bytes / MEGABYTE / seconds);
    }
  }

  private static byte[] key(long number) {
    return ByteBuffer.allocate(KEY_BYTES).putLong(0x6B00000000000000L).putLong(number).array();
  }

  private Pair nextRow() {
    byte[] value = new byte[VALUE_BYTES];
    for (int i = 0; i < VALUE_BYTES; i += 2 * Long.BYTES) {
      ByteBuffer.wrap(value).putLong(i, random.nextLong());
    }
    return Pair.newBuilder()
        .setKey(UnsafeByteOperations.unsafeWrap(key(nextKey++)))
        .setValue(UnsafeByteOperations.unsafeWrap(value))
        .build();
  }

  /** Writes one SST file and ingests it. */
  private void writeFile(int rows) throws InterruptedException {
    byte[] first = KeyCodec.encode(key(nextKey));
    RegionInfo region = PdClient.await(pd.getRegion(first)).orElseThrow();
    Peer leader = Objects.requireNonNull(region.leader(), "the region has a leader");
    long timestamp = PdClient.await(pd.tso());
    String address = PdClient.await(pd.getStore(leader.getStoreId())).getAddress();
    SSTMeta meta =
        SSTMeta.newBuilder()
            .setUuid(ByteString.copyFrom(key(nextKey)))
            .setRegionId(region.region().getId())
            .setRegionEpoch(region.region().getRegionEpoch())
            .setRange(
                Range.newBuilder()
                    .setStart(ByteString.copyFrom(first))
                    .setEnd(ByteString.copyFrom(KeyCodec.encode(key(nextKey + rows - 1)))))
            .build();
    Upload upload = new Upload();
    ImportSSTGrpc.newStub(channels.channel(address)).write(upload);
    upload.send(WriteRequest.newBuilder().setMeta(meta).build());
    for (int remaining = rows; remaining > 0; remaining -= BATCH_ROWS) {
      WriteBatch.Builder batch = WriteBatch.newBuilder().setCommitTs(timestamp);
      for (int i = 0; i < Math.min(remaining, BATCH_ROWS); i++) {
        batch.addPairs(nextRow());
      }
      upload.send(WriteRequest.newBuilder().setBatch(batch).build());
    }
    MultiIngestRequest ingest =
        MultiIngestRequest.newBuilder()
            .setContext(
                Context.newBuilder()
                    .setRegionId(region.region().getId())
                    .setRegionEpoch(region.region().getRegionEpoch())
                    .setPeer(leader))
            .addAllSsts(upload.finish())
            .build();
    var response = ImportSSTGrpc.newBlockingStub(channels.channel(address)).multiIngest(ingest);
    if (response.hasError()) {
      throw new IllegalStateException(
          "failed to import the rows: " + response.getError().getMessage());
    }
  }

  /** One upload stream, with backpressure from the store. */
  private static final class Upload implements ClientResponseObserver<WriteRequest, WriteResponse> {
    private final Semaphore ready = new Semaphore(0);
    private final CompletableFuture<List<SSTMeta>> files = new CompletableFuture<>();
    private final CompletableFuture<ClientCallStreamObserver<WriteRequest>> requests =
        new CompletableFuture<>();

    @Override
    public void beforeStart(ClientCallStreamObserver<WriteRequest> stream) {
      stream.setOnReadyHandler(ready::release);
      requests.complete(stream);
    }

    void send(WriteRequest request) throws InterruptedException {
      ClientCallStreamObserver<WriteRequest> stream = requests.join();
      while (!stream.isReady() && !files.isDone()) {
        ready.acquire();
      }
      stream.onNext(request);
    }

    List<SSTMeta> finish() {
      requests.join().onCompleted();
      return files.join();
    }

    @Override
    public void onNext(WriteResponse response) {
      files.complete(response.getMetasList());
    }

    @Override
    public void onError(Throwable failure) {
      files.completeExceptionally(failure);
      ready.release();
    }

    @Override
    public void onCompleted() {}
  }
}
