package io.rutile.coprocessor.request;

import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.coprocessor.StoreBatchTask;
import io.rutile.proto.coprocessor.StoreBatchTaskResponse;
import io.rutile.region.RegionErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Serves a request that carries batched tasks for other regions of this store. All results go into
 * one response.
 *
 * <p>A result counts against the memory quota while it waits for the other tasks. A task whose
 * result does not fit gets a region error, and TiDB then resends it as a separate request.
 * Thread-safe.
 */
final class BatchedTasks {
  /** The results of one request's tasks may use at most this fraction of the quota. */
  private static final int QUOTA_SHARE = 4;

  private final MemoryQuota memory;
  private final AtomicLong heldBytes = new AtomicLong();

  BatchedTasks(MemoryQuota memory) {
    this.memory = memory;
  }

  /**
   * @param region serves a request for a single region
   */
  CompletionStage<Response> serve(
      Request request, Function<Request, CompletionStage<Response>> region) {
    // Disable paging, because no result may be partial: a task's response has no range to resume
    // from, and to resume the request's own region TiDB would resend all tasks. Disable the cache
    // too, because a cached page could be partial.
    Request whole =
        request.toBuilder()
            .clearTasks()
            .clearPagingSize()
            .clearPagingSizeBytes()
            .clearMaxKeysRead()
            .setIsCacheEnabled(false)
            .build();
    CompletableFuture<Response> own =
        region.apply(whole).thenApply(this::hold).toCompletableFuture();
    Request shared = whole.toBuilder().clearRanges().build();
    List<CompletableFuture<StoreBatchTaskResponse>> tasks = new ArrayList<>();
    for (StoreBatchTask task : request.getTasksList()) {
      tasks.add(
          region
              .apply(requestOf(shared, task))
              .thenApply(response -> responseOf(task, holdOrRefuse(response)))
              .toCompletableFuture());
    }
    return CompletableFuture.allOf(
            own, CompletableFuture.allOf(tasks.toArray(CompletableFuture[]::new)))
        .whenComplete((done, failure) -> memory.release(heldBytes.get()))
        .thenApply(done ->
            own.join().toBuilder()
                .addAllBatchResponses(tasks.stream().map(CompletableFuture::join).toList())
                .build());
  }

  private Response hold(Response response) {
    memory.charge(response.getData().size());
    heldBytes.addAndGet(response.getData().size());
    return response;
  }

  private Response holdOrRefuse(Response response) {
    int bytes = response.getData().size();
    long held = heldBytes.addAndGet(bytes);
    if (bytes == 0 || (held <= memory.limitBytes() / QUOTA_SHARE && memory.tryAcquire(bytes))) {
      return response;
    }
    heldBytes.addAndGet(-bytes);
    String reason = "batched results exceed their share of server.grpc-memory-pool-quota";
    return Response.newBuilder().setRegionError(RegionErrors.serverIsBusy(reason).error()).build();
  }

  private static Request requestOf(Request shared, StoreBatchTask task) {
    return shared.toBuilder()
        .addAllRanges(task.getRangesList())
        .setContext(
            shared.getContext().toBuilder()
                .setRegionId(task.getRegionId())
                .setRegionEpoch(task.getRegionEpoch())
                .setPeer(task.getPeer()))
        .build();
  }

  private static StoreBatchTaskResponse responseOf(StoreBatchTask task, Response response) {
    StoreBatchTaskResponse.Builder result =
        StoreBatchTaskResponse.newBuilder()
            .setTaskId(task.getTaskId())
            .setData(response.getData())
            .setOtherError(response.getOtherError())
            .setExecDetailsV2(response.getExecDetailsV2());
    if (response.hasRegionError()) {
      result.setRegionError(response.getRegionError());
    }
    if (response.hasLocked()) {
      result.setLocked(response.getLocked());
    }
    return result.build();
  }
}
