package io.rutile.coprocessor.statistics;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.exec.Query.Checkpoint;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.scan.RangeScan;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.proto.tipb.ChecksumAlgorithm;
import io.rutile.proto.tipb.ChecksumRequest;
import io.rutile.proto.tipb.ChecksumResponse;
import io.rutile.txn.mvcc.RowBlock;
import io.rutile.txn.raw.Crc64;
import java.util.Arrays;
import java.util.List;

/**
 * Computes the checksum of key ranges: the XOR of each entry's CRC-64, so order does not matter. A
 * rewrite rule computes it as if the keys had a different prefix.
 */
public final class Checksum {
  private static final int BATCH_ROWS = Threshold.of(1024);

  private Checksum() {}

  public static ChecksumResponse collect(
      ChecksumRequest request, List<KeyRange> ranges, RowStore store, Checkpoint checkpoint) {
    if (request.getAlgorithm() != ChecksumAlgorithm.Crc64_Xor) {
      throw new PlanException("unknown checksum algorithm " + request.getAlgorithm());
    }
    byte[] oldPrefix = request.getRule().getOldPrefix().toByteArray();
    byte[] newPrefix = request.getRule().getNewPrefix().toByteArray();
    RangeScan scan = new RangeScan(store.open(false, false, false), ranges, false, false);
    RowBlock block = new RowBlock(QueryMemory.current().batch());
    Crc64 crc = new Crc64();
    long checksum = 0;
    long bytes = 0;
    boolean more = true;
    while (more) {
      checkpoint.check();
      block.clear();
      more = scan.fill(block, BATCH_ROWS);
      for (int row = 0; row < block.size(); row++) {
        int start = block.keyStart(row);
        int end = block.keyEnd(row);
        if (end - start < newPrefix.length
            || !Arrays.equals(
                block.keys(), start, start + newPrefix.length, newPrefix, 0, newPrefix.length)) {
          throw new PlanException("Wrong prefix expect: " + Arrays.toString(newPrefix));
        }
        crc.reset();
        crc.update(oldPrefix)
            .update(block.keys(), start + newPrefix.length, end)
            .update(block.values(), block.valueStart(row), block.valueEnd(row));
        checksum ^= crc.value();
        bytes +=
            end
                - start
                + block.valueEnd(row)
                - block.valueStart(row)
                + oldPrefix.length
                - newPrefix.length;
      }
    }
    return ChecksumResponse.newBuilder()
        .setChecksum(checksum)
        .setTotalKvs(scan.rows())
        .setTotalBytes(bytes)
        .build();
  }
}
