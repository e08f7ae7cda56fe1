package io.rutile.txn.raw;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.base.memory.MemoryAccount;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.command.WriteResult;
import io.rutile.txn.mvcc.ReadStatistics;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The RawKV compare-and-swap command: writes a key if its visible value equals the expected value.
 * It is linearizable: the key's latch keeps other atomic writes from running between the read and
 * the proposal, and a leader change in between fails the proposal.
 */
final class CompareAndSwap extends RawWork<RawCASResponse> {
  private final RawCASRequest cas;
  private final RawSettings settings;

  CompareAndSwap(
      RawCASRequest cas,
      RawWriteRequest<RawCASResponse> write,
      RawSettings settings,
      CausalFence timestamps) {
    super(write, settings.format(), timestamps, true);
    this.cas = cas;
    this.settings = settings;
  }

  @Override
  public WriteResult<RawCASResponse> process(
      RegionSnapshot snapshot, ReadStatistics statistics, MemoryAccount memory) {
    long now = settings.nowSeconds();
    RawReader reader =
        new RawReader(settings.format(), snapshot, request().cf(), now, ReadOptions.DEFAULT);
    RawValue current = reader.get(cas.getKey().toByteArray());
    boolean isMatch = matches(current);
    RawCASResponse.Builder response = RawCASResponse.newBuilder().setSucceed(isMatch);
    if (current == null) {
      response.setPreviousNotExist(true);
    } else {
      response.setPreviousValue(unsafeWrap(current.value()));
    }
    WriteResult.Builder<RawCASResponse> result = WriteResult.builder();
    if (isMatch) {
      result.modifies(modifies(settings.ttlStartSeconds()));
    }
    return result.build(response.build());
  }

  private boolean matches(@Nullable RawValue current) {
    if (current == null) {
      return cas.getPreviousNotExist();
    }
    return !cas.getPreviousNotExist()
        && Arrays.equals(current.value(), cas.getPreviousValue().toByteArray());
  }
}
