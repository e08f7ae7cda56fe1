package io.rutile.bench.raft;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.error.RutileException;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.thread.Fatal;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.raftlog.RaftLogConfig;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.raftserverpb.Done;
import io.rutile.proto.raftserverpb.SnapshotChunk;
import io.rutile.proto.tikvpb.BatchRaftMessage;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.TxnHooks;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.server.OnePortServer;
import io.rutile.rpc.server.ServiceMethods;
import io.rutile.store.Store;
import io.rutile.store.StoreOptions;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.snapshot.SnapshotSink;
import io.rutile.store.transport.GrpcRaftTransport;
import io.rutile.store.transport.RaftFrames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A store with its own port and data directory. Opened and closed by one thread. */
final class BenchStore implements AutoCloseable {
  private final ThreadTimers timers = new ThreadTimers("bench-timer");
  private final OnePortServer server;
  private final KvEngine engine;
  private final SegmentRaftLog log;
  private final Store store;

  BenchStore(
      Path directory,
      BenchPd pd,
      ChannelPool channels,
      EventLoops loops,
      StateMachine machine,
      RaftstoreConfig config)
      throws IOException {
    Files.createDirectories(directory);
    AtomicReference<Store> opened = new AtomicReference<>();
    server =
        OnePortServer.builder()
            .address("127.0.0.1", 0)
            .eventLoops(loops)
            .service(new RaftService(opened))
            .onEventLoop()
            .direct(TikvGrpc.getBatchCommandsMethod())
            .start();
    engine = machine.open(directory.resolve("db"));
    log = SegmentRaftLog.open(directory.resolve("raft"), RaftLogConfig.defaults());
    store =
        Store.open(
            new StoreOptions(
                config,
                engine,
                log,
                pd.gateway(),
                new GrpcRaftTransport(
                    channels,
                    pd.gateway(),
                    Clock.system(),
                    timers,
                    0,
                    id -> {
                      Store current = opened.get();
                      if (current != null) {
                        current.onStoreUnreachable(id);
                      }
                    }),
                Clock.system(),
                io.rutile.proto.metapb.Store.newBuilder()
                    .setAddress("127.0.0.1:" + server.port())
                    .build(),
                APIVersion.V1,
                directory.resolve("snap"),
                server.port(),
                new UnlimitedDisk(),
                TxnHooks.NONE,
                List.of(),
                new MetricRegistry(),
                Fatal.haltProcess(),
                ImportedFiles.NONE,
                Optional::empty));
    opened.set(store);
  }

  Store store() {
    return store;
  }

  @Override
  public void close() {
    store.close();
    server.close();
    timers.close();
    log.close();
    engine.close();
  }

  /** Receives Raft messages and snapshots. Runs on event loops, since snapshots here are small. */
  private static final class RaftService implements TikvGrpc.AsyncService, BindableService {
    private final AtomicReference<Store> store;

    RaftService(AtomicReference<Store> store) {
      this.store = store;
    }

    @Override
    public ServerServiceDefinition bindService() {
      return ServiceMethods.replace(
          TikvGrpc.bindService(this),
          ServerMethodDefinition.create(
              RaftFrames.METHOD, ServerCalls.asyncClientStreamingCall(this::batchRaft)));
    }

    @Override
    public StreamObserver<BatchRaftMessage> batchRaft(StreamObserver<Done> call) {
      return new StreamObserver<>() {
        @Override
        public void onNext(BatchRaftMessage batch) {
          Store receiver = store.get();
          if (receiver != null) {
            receiver.onRaftMessages(batch.getMsgsList());
          }
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {
          call.onNext(Done.getDefaultInstance());
          call.onCompleted();
        }
      };
    }

    @Override
    public StreamObserver<SnapshotChunk> snapshot(StreamObserver<Done> call) {
      return new StreamObserver<>() {
        private @Nullable SnapshotSink sink;

        @Override
        public void onNext(SnapshotChunk chunk) {
          Store receiver = store.get();
          if (receiver != null && chunk.hasMessage()) {
            sink = receiver.receiveSnapshot(chunk.getMessage());
          }
          ByteString data = chunk.getData();
          if (sink != null && !data.isEmpty()) {
            sink.write(data.toByteArray());
          }
        }

        @Override
        public void onError(Throwable failure) {
          if (sink != null) {
            sink.abort();
          }
        }

        @Override
        public void onCompleted() {
          try {
            if (sink != null) {
              sink.complete();
            }
            call.onNext(Done.getDefaultInstance());
            call.onCompleted();
          } catch (RutileException e) {
            call.onError(e);
          }
        }
      };
    }
  }
}
