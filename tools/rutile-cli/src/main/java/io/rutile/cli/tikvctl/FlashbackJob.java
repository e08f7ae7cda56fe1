package io.rutile.cli.tikvctl;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.LogMetaStore;
import io.rutile.backup.log.PdLogMetaStore;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.client.pd.PdClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state of the cluster's unfinished flashback, of which there is at most one. It is stored in
 * PD as lines of text.
 *
 * @param flags the command-line flags that selected the regions
 * @param ranges the encoded key ranges that were selected when the flashback began
 * @param commitTs the flashback's commit ts; 0 until the prepare phase has finished in all ranges
 */
record FlashbackJob(
    long version, String flags, List<KeyRange> ranges, long startTs, long commitTs) {
  private static final String KEY = "/rutile/flashback/v1";

  static Optional<FlashbackJob> load(PdClient pd) {
    return Optional.ofNullable(new PdLogMetaStore(pd).get(KEY).get(KEY)).map(FlashbackJob::decode);
  }

  /**
   * Returns whether the prepare phase has finished in all ranges. After that, a region that is no
   * longer in the flashback state has finished its flashback.
   */
  boolean isPrepared() {
    return commitTs != 0;
  }

  /** Returns the command that resumes this job. */
  String command() {
    return ("flashback -v " + version + " " + flags).strip();
  }

  /**
   * Saves this job in PD.
   *
   * @param previous the job that PD must currently hold, or null for none
   */
  FlashbackJob save(PdClient pd, @Nullable FlashbackJob previous) {
    // If the response is lost, the transaction is resent and then fails its own condition.
    if (!commit(pd, previous, new LogMetaStore.Put(KEY, encode()))
        && !load(pd).equals(Optional.of(this))) {
      throw new TikvCtlException("another flashback is running");
    }
    return this;
  }

  void delete(PdClient pd) {
    commit(pd, this, new LogMetaStore.Delete(KEY));
  }

  private static boolean commit(
      PdClient pd, @Nullable FlashbackJob expected, LogMetaStore.Edit edit) {
    var unchanged = new LogMetaStore.Condition(KEY, expected == null ? null : expected.encode());
    return new PdLogMetaStore(pd).commit(List.of(unchanged), List.of(edit));
  }

  private ByteString encode() {
    List<String> lines =
        new ArrayList<>(
            List.of(
                Long.toString(version), flags, Long.toString(startTs), Long.toString(commitTs)));
    ranges.forEach(range -> lines.add(Bytes.hex(range.start()) + "-" + Bytes.hex(range.end())));
    return ByteString.copyFromUtf8(String.join("\n", lines));
  }

  private static FlashbackJob decode(ByteString stored) {
    List<String> lines = stored.toStringUtf8().lines().toList();
    List<KeyRange> ranges =
        lines.stream()
            .skip(4)
            .map(line -> line.split("-", -1))
            .map(bounds -> new KeyRange(KeyText.ofHex(bounds[0]), KeyText.ofHex(bounds[1])))
            .toList();
    return new FlashbackJob(
        Long.parseLong(lines.get(0)),
        lines.get(1),
        ranges,
        Long.parseLong(lines.get(2)),
        Long.parseLong(lines.get(3)));
  }
}
