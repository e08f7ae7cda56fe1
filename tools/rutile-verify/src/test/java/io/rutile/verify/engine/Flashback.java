package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.bytes;
import static io.rutile.verify.engine.KeySpace.wire;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.verify.engine.KeySpace.KeyRun;
import io.rutile.verify.engine.StoreModel.Version;
import java.util.List;

/** Flashes a range of keys back to an earlier version. Both requests are sometimes repeated. */
record Flashback(Fixture fixture, KeyRun run, long toTs, long startTs) {
  static Flashback draw(Fixture fixture) {
    long toTs = fixture.random.nextLong(fixture.model.safePoint(), fixture.model.now() + 1);
    return new Flashback(
        fixture, fixture.txnKeys.run(fixture.random, 60), toTs, fixture.model.nextTs());
  }

  /**
   * @param betweenRequests work that the store does between the requests
   */
  void run(Runnable betweenRequests) {
    prepare();
    for (long openTs : fixture.model.openTransactions()) {
      fixture.model.finish(
          openTs, 0, fixture.model.keysOf(openTs).stream().filter(run::contains).toList());
    }
    if (fixture.oneIn(3)) {
      betweenRequests.run();
      prepare();
    }
    betweenRequests.run();
    // The locked key always gets a version. Which key is locked depends on what GC has left.
    List<String> locked =
        run.keys().stream()
            .filter(key ->
                fixture.stack.engine.get(Cf.LOCK, KeyCodec.dataKey(KeyCodec.encode(bytes(key))))
                    != null)
            .toList();
    assertThat(locked).as("keys that a flashback has locked").hasSizeLessThan(2);
    long commitTs = fixture.model.nextTs();
    finish(commitTs);
    for (String key : run.keys()) {
      String old = fixture.model.valueAt(key, toTs);
      boolean changed =
          fixture.model.versions(key).higherKey(toTs) != null
              && (old != null || fixture.model.value(key) != null);
      if (changed || locked.contains(key)) {
        fixture.model.addVersion(key, commitTs, new Version(startTs, old));
      }
    }
    if (fixture.oneIn(3)) {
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
    fixture.awaitSuccess(fixture.stack.txn().prepareFlashbackToVersion(request));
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
    fixture.awaitSuccess(fixture.stack.txn().flashbackToVersion(request));
  }
}
