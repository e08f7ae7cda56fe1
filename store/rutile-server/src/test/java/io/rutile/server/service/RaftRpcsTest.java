package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.Done;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.SnapshotChunk;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.store.Store;
import io.rutile.store.snapshot.SnapshotSink;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Incoming snapshots: chunks are written in stream order, and the snapshot completes last, whatever
 * order the executor runs its tasks in.
 */
class RaftRpcsTest {
  private final List<String> events = new ArrayList<>();
  private final List<Runnable> tasks = new ArrayList<>();
  private final FakeCall call = new FakeCall();

  private StreamObserver<SnapshotChunk> stream() {
    return new RaftRpcs(store(), tasks::add, Runnable::run, new OpenStreams()).snapshot(call);
  }

  /** Runs the queued tasks in random order. */
  private void runAll(Random random) {
    while (!tasks.isEmpty()) {
      tasks.remove(random.nextInt(tasks.size())).run();
    }
  }

  private static SnapshotChunk head() {
    return SnapshotChunk.newBuilder().setMessage(RaftMessage.newBuilder().setRegionId(7)).build();
  }

  private static SnapshotChunk data(String text) {
    return SnapshotChunk.newBuilder().setData(ByteString.copyFromUtf8(text)).build();
  }

  @Test
  void anEmptySnapshotCompletesWhenItEndsRightAfterItsHeader() {
    for (int seed = 0; seed < 10; seed++) {
      events.clear();
      StreamObserver<SnapshotChunk> stream = stream();
      stream.onNext(head());
      stream.onCompleted();
      runAll(new Random(seed));
      assertThat(events).containsExactly("open 7", "complete");
    }
    assertThat(call.failure).isNull();
    assertThat(call.completed).isEqualTo(10);
  }

  @Test
  void chunksKeepTheirOrder() {
    for (int seed = 0; seed < 20; seed++) {
      events.clear();
      StreamObserver<SnapshotChunk> stream = stream();
      stream.onNext(head());
      stream.onNext(data("a"));
      stream.onNext(data("b"));
      stream.onCompleted();
      runAll(new Random(seed));
      assertThat(events).containsExactly("open 7", "a", "b", "complete");
    }
  }

  @Test
  void brokenStreamAbortsThePartialSnapshot() {
    StreamObserver<SnapshotChunk> stream = stream();
    stream.onNext(head());
    stream.onNext(data("a"));
    stream.onError(new IllegalStateException("the link is gone"));
    runAll(new Random(1));
    assertThat(events).containsExactly("open 7", "a", "abort");
  }

  @Test
  void aRejectedStreamIsNotClosedAgainByAShutdown() {
    OpenStreams streams = new OpenStreams();
    StreamObserver<RaftMessage> stream =
        new RaftRpcs(store(), tasks::add, Runnable::run, streams).raft(call);

    stream.onNext(RaftMessage.newBuilder().setToPeer(Peer.newBuilder().setStoreId(2)).build());
    streams.end();
    stream.onCompleted();

    assertThat(call.failure).hasMessage("INVALID_ARGUMENT: to store id 2, mine 1");
    assertThat(call.completed).isZero();
  }

  private Store store() {
    return (Store)
        Proxy.newProxyInstance(
            Store.class.getClassLoader(),
            new Class<?>[] {Store.class},
            (self, method, arguments) -> {
              if (method.getName().equals("storeId")) {
                return 1L;
              }
              if (!method.getName().equals("receiveSnapshot")) {
                throw new IllegalStateException("the test does not expect " + method.getName());
              }
              events.add("open " + ((RaftMessage) arguments[0]).getRegionId());
              return new SnapshotSink() {
                @Override
                public void write(byte[] chunk) {
                  events.add(ByteString.copyFrom(chunk).toStringUtf8());
                }

                @Override
                public void complete() {
                  events.add("complete");
                }

                @Override
                public void abort() {
                  events.add("abort");
                }
              };
            });
  }

  /** The sender's side of the call. */
  private static final class FakeCall extends ServerCallStreamObserver<Done> {
    int completed;
    @Nullable Throwable failure;

    @Override
    public void onNext(Done ignored) {}

    @Override
    public void onError(Throwable cause) {
      failure = cause;
    }

    @Override
    public void onCompleted() {
      completed++;
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {}

    @Override
    public void setCompression(String compression) {}

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void disableAutoRequest() {}

    @Override
    public void request(int count) {}

    @Override
    public void setMessageCompression(boolean enable) {}
  }
}
