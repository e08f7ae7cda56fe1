package io.rutile.backup.service;

import io.grpc.stub.StreamObserver;
import io.rutile.backup.export.BackupEndpoint;
import io.rutile.backup.export.ScanMode;
import io.rutile.proto.backup.BackupGrpc;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.backup.CheckAdminRequest;
import io.rutile.proto.backup.CheckAdminResponse;
import io.rutile.proto.backup.PrepareSnapshotBackupRequest;
import io.rutile.proto.backup.PrepareSnapshotBackupResponse;
import io.rutile.rpc.server.ChunkStream;
import io.rutile.rpc.server.ReadyStream;
import java.util.concurrent.Executor;

/**
 * The backup service that BR calls. A backup's errors are reported in its responses, but an invalid
 * request may end with an error status.
 */
public final class BackupService extends BackupGrpc.BackupImplBase {
  private final BackupEndpoint backups;
  private final VolumeSnapshots volumes;
  private final BackupMetrics metrics;
  private final Executor executor;

  /** The {@code executor} runs blocking work. */
  public BackupService(
      BackupEndpoint backups, VolumeSnapshots volumes, BackupMetrics metrics, Executor executor) {
    this.metrics = metrics;
    this.backups = backups;
    this.volumes = volumes;
    this.executor = executor;
  }

  @Override
  public StreamObserver<PrepareSnapshotBackupRequest> prepareSnapshotBackup(
      StreamObserver<PrepareSnapshotBackupResponse> call) {
    return volumes.prepare(call);
  }

  @Override
  public void checkPendingAdminOp(
      CheckAdminRequest request, StreamObserver<CheckAdminResponse> call) {
    volumes.reportPendingAdmin(call);
  }

  @Override
  public void backup(BackupRequest request, StreamObserver<BackupResponse> observer) {
    ReadyStream<BackupResponse> call = new ReadyStream<>(observer);
    executor.execute(() -> {
      try {
        backups.run(
            request,
            response -> {
              if (ScanMode.of(request) == ScanMode.EXPORT) {
                metrics.count(response);
              }
              return call.send(response);
            });
        call.complete();
      } catch (RuntimeException e) {
        call.fail(ChunkStream.toStatus(e));
      }
    });
  }
}
