package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.bytes;
import static io.rutile.verify.engine.KeySpace.wire;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.verify.engine.KeySpace.Run;
import io.rutile.verify.engine.StoreModel.Version;
import java.util.List;

/** Flashes a range of keys back to an earlier version. Both requests are sometimes repeated. */
record Flashback(Fixture f, Run run, long toTs, long startTs) {
  static Flashback draw(Fixture f) {
    long toTs = f.random.nextLong(f.model.safePoint(), f.model.now() + 1);
    return new Flashback(f, f.txnKeys.run(f.random, 60), toTs, f.model.nextTs());
  }

  /**
   * @param meanwhile work that the store does between the requests
   */
  void run(Runnable meanwhile) {
    prepare();
    for (long open : f.model.openTransactions()) {
      f.model.finish(open, 0, f.model.keysOf(open).stream().filter(run::contains).toList());
    }
    if (f.oneIn(3)) {
      meanwhile.run();
      prepare();
    }
    meanwhile.run();
    // The locked key always gets a version. Which key is locked depends on what GC has left.
    List<String> locked =
        run.keys().stream()
            .filter(key ->
                f.stack.engine.get(Cf.LOCK, KeyCodec.dataKey(KeyCodec.encode(bytes(key)))) != null)
            .toList();
    assertThat(locked).as("keys that a flashback has locked").hasSizeLessThan(2);
    long commitTs = f.model.nextTs();
    finish(commitTs);
    for (String key : run.keys()) {
      String old = f.model.valueAt(key, toTs);
      boolean changed =
          f.model.versions(key).higherKey(toTs) != null
              && (old != null || f.model.value(key) != null);
      if (changed || locked.contains(key)) {
        f.model.addVersion(key, commitTs, new Version(startTs, old));
      }
    }
    if (f.oneIn(3)) {
      prepare();
      finish(commitTs);
    }
  }

  private void prepare() {
    PrepareFlashbackToVersionRequest request =
        PrepareFlashbackToVersionRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartKey(wire(run.start()))
            .setEndKey(wire(run.end()))
            .setStartTs(startTs)
            .setVersion(toTs)
            .build();
    f.succeed(f.stack.txn().prepareFlashbackToVersion(request));
  }

  private void finish(long commitTs) {
    FlashbackToVersionRequest request =
        FlashbackToVersionRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartKey(wire(run.start()))
            .setEndKey(wire(run.end()))
            .setStartTs(startTs)
            .setCommitTs(commitTs)
            .setVersion(toTs)
            .build();
    f.succeed(f.stack.txn().flashbackToVersion(request));
  }
}
