package io.rutile.meta.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.rutile.base.text.Causes;
import io.rutile.meta.MessageFile;
import io.rutile.meta.RaftMetaStore;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.proto.pdmetapb.SnapshotFileChunk;
import io.rutile.rpc.channel.UploadStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams snapshot files to other members, each on a virtual thread. Raft sends a member no other
 * snapshot until the outcome is reported, so backoff is implemented by delaying the report of a
 * failure. Thread-safe.
 */
final class SnapshotSender implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

  private static final int CHUNK_BYTES = 256 << 10;
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration INSTALL_TIMEOUT = Duration.ofMinutes(2);
  private static final long MIN_BACKOFF_MILLIS = 500;
  private static final long MAX_BACKOFF_MILLIS = 10_000;

  /**
   * The largest snapshot that a member without InstallFile accepts in one message, assuming that
   * its heap is the same size as this member's.
   */
  private static final int MAX_INLINE_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 24, 11 << 20, 1 << 30);

  private final MemberIdentity self;
  private final Map<Long, Long> backoffMillis = new ConcurrentHashMap<>();
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("pd-snapshot").factory());

  SnapshotSender(MemberIdentity self) {
    this.self = self;
  }

  /** Starts sending a snapshot. {@code link} is null if the recipient has no known address. */
  void start(RaftMetaStore store, @Nullable PeerLink link, Message message, InputStream file) {
    long to = message.getTo();
    threads.execute(() -> {
      try (file) {
        if (link == null) {
          throw new IOException("the member has no peer URL");
        }
        send(link.channel(), message, file);
        backoffMillis.remove(to);
        store.reportSnapshot(to, true);
        LOG.atInfo()
            .addKeyValue("member_id", Long.toUnsignedString(to))
            .addKeyValue("index", message.getSnapshot().getMetadata().getIndex())
            .log("sent a snapshot to a PD member");
      } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
        onFailure(store, to, e);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    });
  }

  private void onFailure(RaftMetaStore store, long to, Exception failure) {
    long millis =
        backoffMillis.merge(
            to, MIN_BACKOFF_MILLIS, (last, _) -> Math.min(2 * last, MAX_BACKOFF_MILLIS));
    LOG.atWarn()
        .addKeyValue("member_id", Long.toUnsignedString(to))
        .addKeyValue("error", Causes.describe(failure))
        .addKeyValue("retry_in_ms", millis)
        .log("failed to send a snapshot to a PD member");
    if (Status.fromThrowable(failure).getCode() == Status.Code.DATA_LOSS) {
      store.rewriteSnapshot();
    }
    CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS)
        .execute(() -> store.reportSnapshot(to, false));
  }

  private void send(Channel channel, Message message, InputStream file)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    if (!supportsInstallFile(channel)) {
      sendInline(channel, message, file);
      return;
    }
    try (UploadStream<SnapshotFileChunk> upload = open(channel)) {
      upload.send(
          SnapshotFileChunk.newBuilder()
              .setFrame(self.newFrame(message.getTo()).addMessages(message))
              .build());
      for (byte[] data = read(file, CHUNK_BYTES); data.length > 0; data = read(file, CHUNK_BYTES)) {
        upload.send(
            SnapshotFileChunk.newBuilder().setData(UnsafeByteOperations.unsafeWrap(data)).build());
      }
      upload.finish(INSTALL_TIMEOUT);
    }
  }

  private static byte[] read(InputStream file, int bytes) {
    try {
      return file.readNBytes(bytes);
    } catch (IOException e) {
      throw Status.DATA_LOSS
          .withDescription("cannot read the snapshot file")
          .withCause(e)
          .asRuntimeException();
    }
  }

  private static UploadStream<SnapshotFileChunk> open(Channel channel) {
    return new UploadStream<>(
        channel.newCall(PdPeerGrpc.getInstallFileMethod(), CallOptions.DEFAULT), STALL_TIMEOUT);
  }

  /** Probes for InstallFile by sending an empty stream, which has no effect. */
  private static boolean supportsInstallFile(Channel channel)
      throws InterruptedException, ExecutionException, TimeoutException {
    try (UploadStream<SnapshotFileChunk> probe = open(channel)) {
      probe.finish(STALL_TIMEOUT);
      return true;
    } catch (ExecutionException e) {
      if (Status.fromThrowable(e).getCode() == Status.Code.UNIMPLEMENTED) {
        return false;
      }
      throw e;
    }
  }

  private void sendInline(Channel channel, Message message, InputStream file) throws IOException {
    byte[] contents = read(file, MAX_INLINE_BYTES);
    if (file.read() >= 0) {
      throw new IOException(
          "the snapshot is too large for the member's release; upgrade the member");
    }
    ByteString data = MessageFile.body(contents);
    if (data == null) {
      throw Status.DATA_LOSS.withDescription("the snapshot file is corrupt").asRuntimeException();
    }
    Message.Builder inline = message.toBuilder();
    inline.getSnapshotBuilder().setData(data);
    ClientCalls.blockingUnaryCall(
        channel,
        PdPeerGrpc.getInstallMethod(),
        CallOptions.DEFAULT.withDeadlineAfter(INSTALL_TIMEOUT),
        self.newFrame(message.getTo()).addMessages(inline).build());
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
