package io.rutile.txn.mvcc;

import io.rutile.proto.kvrpcpb.ScanDetailV2;

/** What a request read, by column family. Owned by the thread that reads. */
public final class ReadStatistics {
  private final CfStatistics lock = new CfStatistics();
  private final CfStatistics write = new CfStatistics();
  private final CfStatistics data = new CfStatistics();

  public CfStatistics lock() {
    return lock;
  }

  public CfStatistics write() {
    return write;
  }

  public CfStatistics data() {
    return data;
  }

  /** Counts a row that was found without searching versions. */
  public void recordRowFound(int bytes) {
    write.get++;
    write.processedKeys++;
    write.processedBytes += bytes;
    write.flowBytes += bytes;
  }

  /** Processed versions are those returned, and total versions are all that were visited. */
  public ScanDetailV2.Builder toScanDetail() {
    return ScanDetailV2.newBuilder()
        .setProcessedVersions(write.processedKeys())
        .setProcessedVersionsSize(write.processedBytes() + data.processedBytes())
        .setTotalVersions(write.totalOperations())
        .setTotalVersionsSize(write.flowBytes() + data.flowBytes());
  }
}
