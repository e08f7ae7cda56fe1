package io.rutile.server.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.RutileException;
import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.proto.kvrpcpb.CheckLeaderResponse;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.LeaderInfo;
import io.rutile.proto.kvrpcpb.StoreSafeTSRequest;
import io.rutile.proto.kvrpcpb.StoreSafeTSResponse;
import io.rutile.proto.raftserverpb.Done;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.SnapshotChunk;
import io.rutile.proto.tikvpb.BatchRaftMessage;
import io.rutile.rpc.server.LongLivedCall;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.store.Store;
import io.rutile.store.snapshot.SnapshotSink;
import io.rutile.store.transport.RaftFrames;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The RPCs between stores: Raft messages, snapshots and CheckLeader.
 *
 * <p>Messages go straight from the event loop to the store's mailboxes. Writing a snapshot chunk
 * may block, so {@code fileExecutor} does it, and the next chunk is requested only afterwards.
 */
final class RaftRpcs {
  private static final Logger LOG = LoggerFactory.getLogger(RaftRpcs.class);

  private final Store store;
  private final Executor fileExecutor;
  private final Executor scanExecutor;
  private final OpenStreams streams;

  /**
   * @param fileExecutor runs file writes, one task per chunk
   * @param scanExecutor runs the calls that may visit every region
   * @param streams the registry of long-lived streams
   */
  RaftRpcs(Store store, Executor fileExecutor, Executor scanExecutor, OpenStreams streams) {
    this.store = store;
    this.fileExecutor = fileExecutor;
    this.scanExecutor = scanExecutor;
    this.streams = streams;
  }

  /** Serves a call on a worker, because visiting every region takes too long for an event loop. */
  <R> void serveOffEventLoop(StreamObserver<R> call, Supplier<R> handler) {
    scanExecutor.execute(() -> {
      if (((ServerCallStreamObserver<R>) call).isCancelled()) {
        return;
      }
      try {
        call.onNext(handler.get());
        call.onCompleted();
      } catch (RuntimeException e) {
        LOG.error("failed to report the regions' read progress", e);
        call.onError(Status.INTERNAL.withDescription(e.getMessage()).asRuntimeException());
      }
    });
  }

  /** Returns the regions whose local peers follow the given leaders. */
  CheckLeaderResponse checkLeader(CheckLeaderRequest request) {
    CheckLeaderResponse.Builder response = CheckLeaderResponse.newBuilder().setTs(request.getTs());
    for (LeaderInfo leader : request.getRegionsList()) {
      if (store.readProgress().confirm(leader)) {
        response.addRegions(leader.getRegionId());
      }
    }
    return response.build();
  }

  StoreSafeTSResponse storeSafeTs(StoreSafeTSRequest request) {
    KeyRange range = request.getKeyRange();
    long safeTs =
        store
            .readProgress()
            .safeTs(range.getStartKey().toByteArray(), range.getEndKey().toByteArray());
    return StoreSafeTSResponse.newBuilder().setSafeTs(safeTs).build();
  }

  StreamObserver<RaftMessage> raft(StreamObserver<Done> call) {
    return new Messages<>(call) {
      @Override
      RaftMessage parse(byte[] message) throws IOException {
        return RaftMessage.parseFrom(message);
      }

      @Override
      void deliver(RaftMessage message) {
        accept(List.of(message));
      }
    };
  }

  StreamObserver<BatchRaftMessage> batchRaft(StreamObserver<Done> call) {
    return new Messages<>(call) {
      @Override
      BatchRaftMessage parse(byte[] message) throws IOException {
        return RaftFrames.parse(message);
      }

      @Override
      void deliver(BatchRaftMessage batch) {
        accept(batch.getMsgsList());
      }
    };
  }

  StreamObserver<SnapshotChunk> snapshot(StreamObserver<Done> call) {
    return new Snapshot((ServerCallStreamObserver<Done>) call);
  }

  /**
   * A stream of Raft messages. A message for another store ends the stream, so that the sender
   * looks up the address again.
   */
  private abstract class Messages<M> extends StoreMessages<M, Done> {
    Messages(StreamObserver<Done> call) {
      super(LongLivedCall.open(call, streams), Done.getDefaultInstance());
    }

    void accept(List<RaftMessage> messages) {
      for (RaftMessage message : messages) {
        long toStoreId = message.getToPeer().getStoreId();
        if (toStoreId != store.storeId()) {
          reject(toStoreId);
          return;
        }
      }
      store.onRaftMessages(messages);
    }

    private void reject(long toStoreId) {
      LOG.atWarn()
          .addKeyValue("to_store_id", toStoreId)
          .addKeyValue("store_id", store.storeId())
          .log("rejected Raft message addressed to another store");
      call.end(
          Status.INVALID_ARGUMENT.withDescription(
              "to store id " + toStoreId + ", mine " + store.storeId()));
    }
  }

  /**
   * One incoming snapshot. The transport delivers one event at a time, but does not wait for the
   * work that an event starts: the end of the stream directly follows the last chunk. So each event
   * becomes a task that is chained to the previous one.
   */
  private final class Snapshot implements StreamObserver<SnapshotChunk> {
    private final ServerCallStreamObserver<Done> call;

    /** The task of the newest event. Set by the transport only. */
    private CompletableFuture<?> lastTask = CompletableFuture.completedFuture(null);

    // Owned by the tasks, which run one at a time.
    private @Nullable SnapshotSink sink;
    private long regionId;
    private boolean ended;

    Snapshot(ServerCallStreamObserver<Done> call) {
      this.call = call;
      call.setOnCancelHandler(() -> enqueue(this::abort));
      call.disableAutoRequest();
      call.request(1);
    }

    @Override
    public void onNext(SnapshotChunk chunk) {
      enqueue(() ->
          runOrAbort(() -> {
            SnapshotSink currentSink = sink;
            if (currentSink == null) {
              regionId = chunk.getMessage().getRegionId();
              sink = store.receiveSnapshot(chunk.getMessage());
            } else {
              currentSink.write(chunk.getData().toByteArray());
            }
            call.request(1);
          }));
    }

    @Override
    public void onError(Throwable failure) {
      enqueue(this::abort);
    }

    @Override
    public void onCompleted() {
      enqueue(() ->
          runOrAbort(() -> {
            SnapshotSink currentSink = sink;
            if (currentSink == null) {
              throw new IllegalStateException("snapshot stream has no first chunk");
            }
            currentSink.complete();
            ended = true;
            call.onNext(Done.getDefaultInstance());
            call.onCompleted();
          }));
    }

    private void enqueue(Runnable task) {
      lastTask =
          lastTask.handleAsync(
              (done, failure) -> {
                if (failure != null) {
                  LOG.warn("failed to clean up after receiving a snapshot", failure);
                }
                task.run();
                return done;
              },
              fileExecutor);
    }

    private void runOrAbort(Runnable action) {
      if (ended) {
        return;
      }
      try {
        action.run();
      } catch (RuntimeException e) {
        LOG.atWarn()
            .addKeyValue("region_id", regionId)
            .setCause(e)
            .log("failed to receive snapshot");
        abort();
        Status status = e instanceof RutileException ? Status.UNAVAILABLE : Status.INTERNAL;
        call.onError(status.withDescription(e.getMessage()).asRuntimeException());
      }
    }

    private void abort() {
      if (ended) {
        return;
      }
      ended = true;
      SnapshotSink currentSink = sink;
      if (currentSink != null) {
        currentSink.abort();
      }
    }
  }
}
