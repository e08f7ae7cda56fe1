package io.rutile.importer.service;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.rutile.engine.api.DataFiles;
import io.rutile.importer.ReplicaFiles;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.UploadRequest;
import io.rutile.rpc.channel.ServerTarget;
import io.rutile.rpc.channel.UploadStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@link ReplicaFiles} over the {@code Upload} RPC. A store rejects an upload of a file that it
 * already has, so an empty upload with a wrong checksum serves as a probe for the file.
 * Thread-safe.
 */
final class GrpcReplicaFiles implements ReplicaFiles {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcReplicaFiles.class);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration SEND_TIMEOUT = Duration.ofMinutes(5);
  private static final int CHUNK_BYTES = 256 << 10;

  /** Never matches an empty upload, whose CRC-32 is 0. */
  private static final int WRONG_CRC = 1;

  private final ImportRuntime.Peers peers;
  private final DataFiles files;
  private final Executor executor;

  /**
   * @param files decrypts a file of this store; the receiver encrypts it with its own keys
   * @param executor runs blocking work
   */
  GrpcReplicaFiles(ImportRuntime.Peers peers, DataFiles files, Executor executor) {
    this.peers = peers;
    this.files = files;
    this.executor = executor;
  }

  @Override
  public CompletableFuture<Void> ensure(long storeId, SSTMeta meta, Path file) {
    return peers
        .resolve()
        .apply(storeId)
        .thenAcceptAsync(
            target -> {
              try {
                if (!has(target, meta)) {
                  LOG.atInfo()
                      .addKeyValue("store_id", storeId)
                      .addKeyValue("path", file)
                      .log("sending SST file to a replica that lacks it");
                  send(target, meta, file);
                }
              } catch (IOException | ExecutionException | TimeoutException e) {
                peers.invalidate().accept(storeId);
                throw new CompletionException(e);
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CompletionException(e);
              }
            },
            executor);
  }

  private boolean has(ServerTarget target, SSTMeta meta)
      throws InterruptedException, ExecutionException, TimeoutException {
    try (UploadStream<UploadRequest> probe = open(target, PROBE_TIMEOUT)) {
      probe.send(header(meta, WRONG_CRC));
      probe.finish(PROBE_TIMEOUT);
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

  private void send(ServerTarget target, SSTMeta meta, Path file)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    int crc = crc32(file);
    try (UploadStream<UploadRequest> upload = open(target, SEND_TIMEOUT);
        InputStream in = files.read(file)) {
      upload.send(header(meta, crc));
      for (byte[] chunk = in.readNBytes(CHUNK_BYTES);
          chunk.length > 0;
          chunk = in.readNBytes(CHUNK_BYTES)) {
        upload.send(
            UploadRequest.newBuilder().setData(UnsafeByteOperations.unsafeWrap(chunk)).build());
      }
      upload.finish(SEND_TIMEOUT);
    }
  }

  private int crc32(Path file) throws IOException {
    try (CheckedInputStream in = new CheckedInputStream(files.read(file), new CRC32())) {
      in.transferTo(OutputStream.nullOutputStream());
      return (int) in.getChecksum().getValue();
    }
  }

  private static UploadRequest header(SSTMeta meta, int crc32) {
    return UploadRequest.newBuilder().setMeta(meta.toBuilder().setCrc32(crc32)).build();
  }

  private UploadStream<UploadRequest> open(ServerTarget target, Duration timeout) {
    return new UploadStream<>(
        peers
            .channels()
            .channel(target)
            .newCall(ImportSSTGrpc.getUploadMethod(), CallOptions.DEFAULT),
        timeout);
  }
}
