package io.rutile.rpc.diagnostics;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.diagnosticspb.DiagnosticsGrpc;
import io.rutile.proto.diagnosticspb.LogMessage;
import io.rutile.proto.diagnosticspb.SearchLogRequest;
import io.rutile.proto.diagnosticspb.SearchLogResponse;
import io.rutile.proto.diagnosticspb.ServerInfoRequest;
import io.rutile.proto.diagnosticspb.ServerInfoResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.regex.PatternSyntaxException;

/**
 * Implements {@code diagnosticspb.Diagnostics}. Log searches return nothing unless the process logs
 * to a file.
 */
public final class DiagnosticsService extends DiagnosticsGrpc.DiagnosticsImplBase {
  private static final long READY_POLL_NANOS = 5_000_000L;
  private static final int MAX_BATCH_MESSAGES = 1024;
  private static final int MAX_BATCH_BYTES = 256 << 10;
  private static final int MAX_SEARCHES = 16;
  private static final int MAX_REQUEST_BYTES = 16 << 10;

  private final Supplier<Optional<Path>> logFile;
  private final MachineInfo machine;
  private final Executor blockingExecutor;
  private final Semaphore searches = new Semaphore(MAX_SEARCHES);

  /**
   * @param logFile supplies the current log file
   * @param dataDir a directory on the disk whose usage is reported
   * @param blockingExecutor the executor for file reads
   */
  public DiagnosticsService(
      Supplier<Optional<Path>> logFile, Path dataDir, Executor blockingExecutor) {
    this.logFile = logFile;
    this.blockingExecutor = blockingExecutor;
    this.machine = new MachineInfo(Path.of("/proc"), dataDir);
  }

  @Override
  public void serverInfo(ServerInfoRequest request, StreamObserver<ServerInfoResponse> out) {
    blockingExecutor.execute(() -> {
      out.onNext(machine.of(request.getTp()));
      out.onCompleted();
    });
  }

  @Override
  public void searchLog(SearchLogRequest request, StreamObserver<SearchLogResponse> observer) {
    // The limit is low because a compiled pattern takes far more memory than its text.
    if (request.getSerializedSize() > MAX_REQUEST_BYTES) {
      observer.onError(
          Status.INVALID_ARGUMENT
              .withDescription("the log search patterns exceed 16 KB")
              .asRuntimeException());
      return;
    }
    if (!searches.tryAcquire()) {
      observer.onError(
          Status.RESOURCE_EXHAUSTED
              .withDescription("too many log searches; retry later")
              .asRuntimeException());
      return;
    }
    ResponseBatcher responses =
        new ResponseBatcher((ServerCallStreamObserver<SearchLogResponse>) observer);
    blockingExecutor.execute(() -> {
      try {
        search(request, observer, responses);
      } finally {
        searches.release();
      }
    });
  }

  private void search(
      SearchLogRequest request,
      StreamObserver<SearchLogResponse> observer,
      ResponseBatcher responses) {
    Optional<Path> file = logFile.get();
    try {
      LogSearch search = new LogSearch(request);
      boolean searchable =
          file.isPresent() && request.getTarget() == SearchLogRequest.Target.Normal;
      for (Path path : searchable ? LogSearch.files(file.orElseThrow()) : List.<Path>of()) {
        if (!search.run(path, responses::add)) {
          return;
        }
      }
      responses.end();
    } catch (PatternSyntaxException e) {
      observer.onError(
          Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException());
    } catch (IOException e) {
      observer.onError(Status.UNKNOWN.withDescription(e.toString()).asRuntimeException());
    }
  }

  /** Sends log messages in batches, no faster than the client reads them. */
  private static final class ResponseBatcher {
    private final ServerCallStreamObserver<SearchLogResponse> out;
    private final List<LogMessage> batch = new ArrayList<>(MAX_BATCH_MESSAGES);
    private long batchBytes;

    private ResponseBatcher(ServerCallStreamObserver<SearchLogResponse> out) {
      this.out = out;
      out.setOnCancelHandler(() -> {});
    }

    /** Returns false if the client has cancelled. */
    private boolean add(LogMessage message) {
      batch.add(message);
      batchBytes += message.getSerializedSize();
      return (batch.size() < MAX_BATCH_MESSAGES && batchBytes < MAX_BATCH_BYTES) || send();
    }

    private boolean send() {
      while (!out.isReady() && !out.isCancelled()) {
        LockSupport.parkNanos(READY_POLL_NANOS);
      }
      if (out.isCancelled()) {
        return false;
      }
      out.onNext(SearchLogResponse.newBuilder().addAllMessages(batch).build());
      batch.clear();
      batchBytes = 0;
      return true;
    }

    private void end() {
      if (batch.isEmpty() || send()) {
        out.onCompleted();
      }
    }
  }
}
