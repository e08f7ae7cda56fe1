package io.rutile.bench.oltp;

import io.grpc.stub.StreamObserver;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelPool;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Batches requests to one store as TiDB does: one sender puts all queued requests into a message,
 * and uses four connections round-robin. Thread-safe. The queue is bounded by the number of
 * sessions, since each waits for its responses.
 */
final class StoreConnection implements StreamObserver<BatchCommandsResponse>, AutoCloseable {
  private static final int CONNECTIONS = 4;
  private static final int MAX_BATCH = 128;

  private record Call(Request request, CompletableFuture<Response> response) {}

  private final BlockingQueue<Call> queue = new LinkedBlockingQueue<>();
  private final Map<Long, CompletableFuture<Response>> inFlight = new ConcurrentHashMap<>();
  private final List<StreamObserver<BatchCommandsRequest>> streams = new ArrayList<>();
  private final Thread sender;
  private volatile @Nullable Throwable failure;

  StoreConnection(ChannelPool channels, String address) {
    for (int i = 0; i < CONNECTIONS; i++) {
      streams.add(TikvGrpc.newStub(channels.channel(address, i)).batchCommands(this));
    }
    sender = Thread.startVirtualThread(this::sendUntilClosed);
  }

  CompletableFuture<Response> send(Request request) {
    Call call = new Call(request, new CompletableFuture<>());
    queue.add(call);
    return call.response();
  }

  private void sendUntilClosed() {
    List<Call> calls = new ArrayList<>();
    long id = 0;
    try {
      for (long batches = 0; ; batches++) {
        calls.add(queue.take());
        queue.drainTo(calls, MAX_BATCH - 1);
        BatchCommandsRequest.Builder batch = BatchCommandsRequest.newBuilder();
        for (Call call : calls) {
          inFlight.put(++id, call.response());
          batch.addRequests(call.request()).addRequestIds(id);
        }
        calls.clear();
        streams.get((int) (batches % CONNECTIONS)).onNext(batch.build());
        Throwable cause = failure;
        if (cause != null) {
          onError(cause);
        }
      }
    } catch (InterruptedException e) {
      streams.forEach(StreamObserver::onCompleted);
    }
  }

  @Override
  public void onNext(BatchCommandsResponse batch) {
    for (int i = 0; i < batch.getResponsesCount(); i++) {
      CompletableFuture<Response> response = inFlight.remove(batch.getRequestIds(i));
      if (response != null) {
        response.complete(batch.getResponses(i));
      }
    }
  }

  @Override
  public void onError(Throwable cause) {
    failure = cause;
    inFlight.values().forEach(response -> response.completeExceptionally(cause));
  }

  @Override
  public void onCompleted() {
    onError(new IllegalStateException("the store ended the stream"));
  }

  @Override
  public void close() {
    sender.interrupt();
  }
}
