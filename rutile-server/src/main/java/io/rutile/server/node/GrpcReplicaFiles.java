package io.rutile.server.node;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.rutile.importer.ReplicaFiles;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.UploadRequest;
import io.rutile.proto.importsstpb.UploadResponse;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.zip.CRC32;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@link ReplicaFiles} over the call by which old clients upload files. A store refuses a file that
 * it has; so the question for one is to upload nothing, with a checksum that nothing does not have.
 * Safe for use by any thread.
 */
final class GrpcReplicaFiles implements ReplicaFiles {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcReplicaFiles.class);
  private static final long ASK_SECONDS = 10;
  private static final long SEND_SECONDS = 300;
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int NOT_OF_NOTHING = 1;

  private final ChannelPool channels;
  private final StoreAddresses addresses;
  private final Executor executor;

  /**
   * @param executor runs what blocks
   */
  GrpcReplicaFiles(ChannelPool channels, StoreAddresses addresses, Executor executor) {
    this.channels = channels;
    this.addresses = addresses;
    this.executor = executor;
  }

  @Override
  public CompletableFuture<Void> ensure(long storeId, SSTMeta meta, Path file) {
    return addresses
        .of(storeId)
        .thenAcceptAsync(
            address -> {
              try {
                if (!has(address, meta)) {
                  LOG.info("store {} gets {}", storeId, file.getFileName());
                  send(address, meta, file);
                }
              } catch (IOException | ExecutionException | TimeoutException e) {
                addresses.suspect(storeId);
                throw new IllegalStateException(e.getMessage(), e);
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted", e);
              }
            },
            executor);
  }

  private boolean has(String address, SSTMeta meta)
      throws InterruptedException, ExecutionException, TimeoutException {
    Stream question = new Stream(address, ASK_SECONDS);
    try {
      question.send(
          UploadRequest.newBuilder().setMeta(meta.toBuilder().setCrc32(NOT_OF_NOTHING)).build());
      question.finish();
    } catch (ExecutionException e) {
      String text = String.valueOf(e.getMessage());
      if (text.contains("FileExists")) {
        return true;
      }
      if (!text.contains("FileCorrupted")) {
        throw e;
      }
    }
    return false;
  }

  private void send(String address, SSTMeta meta, Path file)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    CRC32 crc = new CRC32();
    try (InputStream in = Files.newInputStream(file)) {
      for (byte[] chunk = in.readNBytes(CHUNK_BYTES);
          chunk.length > 0;
          chunk = in.readNBytes(CHUNK_BYTES)) {
        crc.update(chunk);
      }
    }
    Stream upload = new Stream(address, SEND_SECONDS);
    upload.send(
        UploadRequest.newBuilder()
            .setMeta(meta.toBuilder().setCrc32((int) crc.getValue()))
            .build());
    try (InputStream in = Files.newInputStream(file)) {
      for (byte[] chunk = in.readNBytes(CHUNK_BYTES);
          chunk.length > 0;
          chunk = in.readNBytes(CHUNK_BYTES)) {
        upload.send(
            UploadRequest.newBuilder().setData(UnsafeByteOperations.unsafeWrap(chunk)).build());
      }
    }
    upload.finish();
  }

  /** One upload, no faster than the receiver takes it. Used by one thread, which it blocks. */
  private final class Stream implements ClientResponseObserver<UploadRequest, UploadResponse> {
    private final long seconds;
    private final Semaphore ready = new Semaphore(0);
    private final CompletableFuture<Boolean> done = new CompletableFuture<>();
    private final CompletableFuture<ClientCallStreamObserver<UploadRequest>> requests =
        new CompletableFuture<>();

    Stream(String address, long seconds) {
      this.seconds = seconds;
      ImportSSTGrpc.newStub(channels.channel(address))
          .withDeadlineAfter(seconds, TimeUnit.SECONDS)
          .upload(this);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<UploadRequest> stream) {
      stream.setOnReadyHandler(ready::release);
      requests.complete(stream);
    }

    void send(UploadRequest chunk)
        throws InterruptedException, ExecutionException, TimeoutException {
      ClientCallStreamObserver<UploadRequest> stream = requests.get();
      while (!stream.isReady()) {
        if (done.isDone()) {
          done.get(); // throws what ended the stream
          throw new TimeoutException("the receiver ended the stream early");
        }
        if (!ready.tryAcquire(seconds, TimeUnit.SECONDS)) {
          throw new TimeoutException("the receiver does not take more");
        }
      }
      stream.onNext(chunk);
    }

    void finish() throws InterruptedException, ExecutionException, TimeoutException {
      if (!done.isDone()) {
        requests.get().onCompleted();
      }
      done.get(seconds, TimeUnit.SECONDS);
    }

    @Override
    public void onNext(UploadResponse ignored) {}

    @Override
    public void onError(Throwable failure) {
      done.completeExceptionally(failure);
      ready.release();
    }

    @Override
    public void onCompleted() {
      done.complete(true);
      ready.release();
    }
  }
}
