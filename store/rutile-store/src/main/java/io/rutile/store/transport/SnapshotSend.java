package io.rutile.store.transport;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.rutile.base.clock.Timers;
import io.rutile.base.rate.RateLimiter;
import io.rutile.base.release.StoreProgram;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.SnapshotChunk;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.UploadStream;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.snapshot.SnapshotSource;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams one snapshot: the Raft message first, then its files in chunks, subject to flow control
 * and the rate limit. Used once, by one virtual thread, which it blocks.
 */
final class SnapshotSend {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSend.class);
  private static final int CHUNK_BYTES = 1 << 20;
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration CONFIRM_TIMEOUT = Duration.ofMinutes(5);

  private final StoreLink link;
  private final RateLimiter rate;
  private final Timers timers;

  /** {@code rate} is shared by all snapshots that this store sends. */
  SnapshotSend(StoreLink link, RateLimiter rate, Timers timers) {
    this.link = link;
    this.rate = rate;
    this.timers = timers;
  }

  /** Sends the snapshot, and returns whether the receiver confirmed all of it. */
  boolean run(RaftMessage head, SnapshotSource source) {
    try {
      Store receiver = link.store().get(STALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      send(receiver, headFor(receiver, head, source), source);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      LOG.atWarn()
          .addKeyValue("region_id", head.getRegionId())
          .addKeyValue("store_id", head.getToPeer().getStoreId())
          .setCause(e)
          .log("failed to send snapshot");
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void send(Store receiver, RaftMessage head, SnapshotSource source)
      throws InterruptedException, ExecutionException, TimeoutException {
    Channel channel = link.sharedChannel(PdGateway.peerAddress(receiver));
    try (UploadStream<SnapshotChunk> stream =
        new UploadStream<>(
            channel.newCall(TikvGrpc.getSnapshotMethod(), CallOptions.DEFAULT), STALL_TIMEOUT)) {
      stream.send(SnapshotChunk.newBuilder().setMessage(head).build());
      for (byte[] chunk = source.read(CHUNK_BYTES);
          chunk.length > 0;
          chunk = source.read(CHUNK_BYTES)) {
        stream.send(
            SnapshotChunk.newBuilder().setData(UnsafeByteOperations.unsafeWrap(chunk)).build());
        throttle(chunk.length);
      }
      stream.finish(CONFIRM_TIMEOUT);
    }
  }

  private static RaftMessage headFor(Store receiver, RaftMessage head, SnapshotSource source) {
    if (StoreProgram.of(receiver.getGitHash(), "") != StoreProgram.FIRST_RUTILE) {
      return head;
    }
    RaftMessage.Builder changed = head.toBuilder();
    changed
        .getMessageBuilder()
        .getSnapshotBuilder()
        .setData(source.toLegacyFormat().toByteString());
    return changed.build();
  }

  /** Waits as long as the rate limit requires for a chunk of this size. */
  private void throttle(int bytes) throws InterruptedException, ExecutionException {
    long nanos = rate.reserve(bytes);
    if (nanos > 0) {
      CompletableFuture<Void> elapsed = new CompletableFuture<>();
      timers.after(nanos, () -> elapsed.complete(null));
      elapsed.get();
    }
  }
}
