package io.rutile.txn.command;

import com.google.protobuf.Empty;
import io.rutile.engine.api.Cf;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Modify;
import io.rutile.txn.error.TxnException;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes in-memory pessimistic locks to the lock CF, so that they survive a leader transfer, split
 * or merge. Like any command, it holds the keys' latches, so it cannot overwrite a prewrite in
 * flight. If it fails, the locks are lost, as in a crash.
 */
public final class ReplicateLocks extends Command<Empty> {
  public ReplicateLocks(Context context, List<byte[]> encodedKeys) {
    super("replicate_pessimistic_locks", context, encodedKeys);
  }

  @Override
  public boolean isSystem() {
    return true;
  }

  @Override
  public boolean isAllowedOnAlmostFullDisk() {
    return true;
  }

  @Override
  public WriteResult<Empty> process(CommandEnv env) {
    List<Modify> puts = new ArrayList<>();
    for (byte[] key : latchKeys()) {
      byte[] record = env.snapshot().unreplicatedLocks().get(key);
      if (record != null) {
        puts.add(new Modify.Put(Cf.LOCK, key, record));
      }
    }
    return WriteResult.<Empty>builder().modifies(puts).build(Empty.getDefaultInstance());
  }

  @Override
  public Empty failure(TxnException exception) {
    return Empty.getDefaultInstance();
  }

  @Override
  public Empty regionError(Error error) {
    return Empty.getDefaultInstance();
  }
}
