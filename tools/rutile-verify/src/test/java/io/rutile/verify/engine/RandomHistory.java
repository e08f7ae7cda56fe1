package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.version;
import static io.rutile.verify.engine.KeySpace.wire;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.verify.engine.KeySpace.KeyRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies random operations to a {@link StackUnderTest} and to the model, and compares them after
 * each operation.
 */
final class RandomHistory implements AutoCloseable {
  private record Operation(String name, int weight, Runnable action) {}

  private final Fixture fixture;
  private final boolean transactional;
  private final Resolutions resolutions;
  private final BulkLoads loads;
  private final List<Operation> operations = new ArrayList<>();
  private final List<String> appliedOperations = new ArrayList<>();
  private @Nullable EngineSnapshot pinned;

  /**
   * @param transactional false for a history of raw keys alone
   */
  RandomHistory(Fixture fixture, boolean transactional) {
    this.fixture = fixture;
    this.transactional = transactional;
    resolutions = new Resolutions(fixture);
    loads = new BulkLoads(fixture);
    if (transactional) {
      addTransactionalOperations();
      loads.fillTable();
    }
    addRawOperations(transactional ? 1 : 4);
    add("GC", 5, this::runGc);
    add("flush", 4, () -> fixture.stack.engine.flush());
    add("compact", transactional ? 5 : 10, this::compactAndCheck);
    add("maintain", 4, () -> fixture.stack.engine.maintain());
    add("pin a snapshot", 2, this::togglePin);
    add("reopen", 1, this::reopen);
  }

  private void addTransactionalOperations() {
    Transactions transactions = new Transactions(fixture, resolutions);
    add("transaction", 36, transactions::runOne);
    add("age", 6, thenCheck(transactions::runMany));
    add("resume", 12, transactions::resume);
    add("revisit", 8, resolutions::sendLateRequests);
    add("flashback", 2, this::flashBack);
    add("TiKV's records", 6, loads::writeAsTikv);
    add("delete range", 1, () -> deleteRange(fixture.txnKeys.run(fixture.random, 40)));
    add("backup", 2, loads::backUp);
    add("restore", 3, this::restore);
    add("snapshot", 2, thenCheck(loads::installTxnSnapshot));
  }

  private void addRawOperations(int share) {
    RawWrites writes = new RawWrites(fixture);
    add("raw write", 4 * share, transactional ? writes::write : thenCheck(writes::write));
    add("raw age", 1, writes::overwriteRepeatedly);
    add("raw snapshot", share, thenCheck(() -> loads.installRawSnapshot(writes)));
    if (fixture.api != APIVersion.V2) {
      add("raw import", 1, () -> loads.importRaw(writes));
    }
    if (fixture.api != APIVersion.V1) {
      add(
          "wait",
          2 * share,
          () -> fixture.stack.advance(Duration.ofSeconds(fixture.random.nextInt(40))));
    }
  }

  /**
   * Each history has its own weights, so that some histories go for a long time without a given
   * operation.
   */
  private void add(String name, int weight, Runnable action) {
    operations.add(new Operation(name, weight * (1 + fixture.random.nextInt(3)), action));
  }

  /**
   * Wraps an action so that every key is read right after it, before a later write or compaction
   * can hide a fault.
   */
  private Runnable thenCheck(Runnable action) {
    return () -> {
      action.run();
      checkEverything();
    };
  }

  void step() {
    fixture.stack.asClient(this::applyRandomOperation);
  }

  private void applyRandomOperation() {
    int pick = fixture.random.nextInt(operations.stream().mapToInt(Operation::weight).sum());
    for (Operation operation : operations) {
      pick -= operation.weight();
      if (pick < 0) {
        appliedOperations.add(operation.name());
        operation.action().run();
        break;
      }
    }
    checkSample();
  }

  private void checkSample() {
    if (transactional) {
      new ReadChecks(fixture).checkSample();
      new ScanChecks(fixture).checkSample();
    }
    if (!transactional || fixture.oneIn(3)) {
      new RawChecks(fixture).checkSample();
    }
  }

  void checkEverything() {
    if (transactional) {
      new ReadChecks(fixture).checkAll();
    }
    new RawChecks(fixture).checkAll();
  }

  private void deleteRange(KeyRun run) {
    resolutions.releasePessimisticLocks();
    ByteString start = wire(run.start());
    ByteString end = wire(run.end());
    if (fixture.oneIn(3)) {
      UnsafeDestroyRangeRequest.Builder request =
          UnsafeDestroyRangeRequest.newBuilder().setContext(CONTEXT);
      fixture.awaitSuccess(
          fixture
              .stack
              .txn()
              .unsafeDestroyRange(request.setStartKey(start).setEndKey(end).build()));
    } else {
      DeleteRangeRequest.Builder request = DeleteRangeRequest.newBuilder().setContext(CONTEXT);
      fixture.awaitSuccess(
          fixture.stack.txn().deleteRange(request.setStartKey(start).setEndKey(end).build()));
    }
    fixture.model.deleteRange(run);
  }

  private void flashBack() {
    resolutions.releasePessimisticLocks();
    Flashback.draw(fixture).run(this::compact);
  }

  private void restore() {
    KeyRun run = fixture.txnKeys.run(fixture.random, 60);
    deleteRange(run);
    switch (fixture.random.nextInt(12)) {
      case 0 -> reopen();
      case 1 -> compactAndCheck();
      case 2, 3, 4 -> checkSample();
      default -> {}
    }
    loads.restore(run);
  }

  /**
   * The safe point may stop anywhere in the history, so that only part of the garbage is collected.
   */
  private void runGc() {
    StoreModel model = fixture.model;
    model.advanceSafePoint(
        fixture.oneIn(2)
            ? model.now() - fixture.random.nextInt(30)
            : fixture.random.nextLong(model.safePoint(), model.now() + 1));
    fixture.stack.releaseSnapshot();
    fixture.stack.runGc();
    checkEverything();
  }

  private void compactAndCheck() {
    compact();
    checkEverything();
  }

  private void compact() {
    KeyRun run = fixture.txnKeys.run(fixture.random, 60);
    boolean wholeRange = !transactional || fixture.oneIn(2);
    fixture.stack.releaseSnapshot();
    fixture.stack.engine.compactRange(
        transactional ? fixture.pick(List.of(Cf.WRITE, Cf.WRITE, Cf.DEFAULT, Cf.LOCK)) : Cf.DEFAULT,
        wholeRange ? Bytes.EMPTY : version(run.start(), -1),
        wholeRange ? Bytes.EMPTY : version(run.end(), -1),
        fixture.oneIn(2));
  }

  /**
   * Opens or closes a snapshot. While it is open, compactions keep deleted and overwritten records.
   */
  private void togglePin() {
    if (pinned == null) {
      pinned = fixture.stack.engine.snapshot();
    } else {
      pinned.close();
      pinned = null;
    }
  }

  private void reopen() {
    resolutions.releasePessimisticLocks();
    fixture.reopen();
    pinned = null;
    checkEverything();
  }

  @Override
  public String toString() {
    List<String> last =
        appliedOperations.subList(
            Math.max(0, appliedOperations.size() - 12), appliedOperations.size());
    return "step "
        + appliedOperations.size()
        + ", after "
        + last
        + ", with "
        + fixture.api
        + " "
        + fixture.stack;
  }

  @Override
  public void close() {
    fixture.close();
  }
}
