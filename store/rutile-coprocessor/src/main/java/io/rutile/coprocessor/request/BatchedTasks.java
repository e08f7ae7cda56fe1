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
  private static final int QUOTA_DIVISOR = 4;

  private final MemoryQuota memory;
  private final AtomicLong reservedBytes = new AtomicLong();

  BatchedTasks(MemoryQuota memory) {
    this.memory = memory;
  }

  /**
   * @param regionHandler serves a request for a single region
   */
  CompletionStage<Response> serve(
      Request request, Function<Request, CompletionStage<Response>> regionHandler) {
    // Disable paging, because no result may be partial: a task's response has no range to resume
    // from, and to resume the request's own region TiDB would resend all tasks. Disable the cache
    // too, because a cached page could be partial.
    Request unpaged =
        request.toBuilder()
            .clearTasks()
            .clearPagingSize()
            .clearPagingSizeBytes()
            .clearMaxKeysRead()
            .setIsCacheEnabled(false)
            .build();
    CompletableFuture<Response> mainResponse =
        regionHandler.apply(unpaged).thenApply(this::reserve).toCompletableFuture();
    Request template = unpaged.toBuilder().clearRanges().build();
    List<CompletableFuture<StoreBatchTaskResponse>> tasks = new ArrayList<>();
    for (StoreBatchTask task : request.getTasksList()) {
      tasks.add(
          regionHandler
              .apply(toTaskRequest(template, task))
              .thenApply(response -> toTaskResponse(task, reserveOrReject(response)))
              .toCompletableFuture());
    }
    return CompletableFuture.allOf(
            mainResponse, CompletableFuture.allOf(tasks.toArray(CompletableFuture[]::new)))
        .whenComplete((done, failure) -> memory.release(reservedBytes.get()))
        .thenApply(done ->
            mainResponse.join().toBuilder()
                .addAllBatchResponses(tasks.stream().map(CompletableFuture::join).toList())
                .build());
  }

  private Response reserve(Response response) {
    memory.charge(response.getData().size());
    reservedBytes.addAndGet(response.getData().size());
    return response;
  }

  private Response reserveOrReject(Response response) {
    int bytes = response.getData().size();
    long totalBytes = reservedBytes.addAndGet(bytes);
    if (bytes == 0
        || (totalBytes <= memory.limitBytes() / QUOTA_DIVISOR && memory.tryAcquire(bytes))) {
      return response;
    }
    reservedBytes.addAndGet(-bytes);
    String reason = "batched results exceed their share of server.grpc-memory-pool-quota";
    return Response.newBuilder().setRegionError(RegionErrors.serverIsBusy(reason).error()).build();
  }

  private static Request toTaskRequest(Request template, StoreBatchTask task) {
    return template.toBuilder()
        .addAllRanges(task.getRangesList())
        .setContext(
            template.getContext().toBuilder()
                .setRegionId(task.getRegionId())
                .setRegionEpoch(task.getRegionEpoch())
                .setPeer(task.getPeer()))
        .build();
  }

  private static StoreBatchTaskResponse toTaskResponse(StoreBatchTask task, Response response) {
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
