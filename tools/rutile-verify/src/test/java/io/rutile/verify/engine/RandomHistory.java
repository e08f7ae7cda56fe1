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
import io.rutile.verify.engine.KeySpace.Run;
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

  private final Fixture f;
  private final boolean transactional;
  private final Resolutions resolutions;
  private final BulkLoads loads;
  private final List<Operation> operations = new ArrayList<>();
  private final List<String> done = new ArrayList<>();
  private @Nullable EngineSnapshot pinned;

  /**
   * @param transactional false for a history of raw keys alone
   */
  RandomHistory(Fixture f, boolean transactional) {
    this.f = f;
    this.transactional = transactional;
    resolutions = new Resolutions(f);
    loads = new BulkLoads(f);
    if (transactional) {
      addTransactionalOperations();
      loads.fillTable();
    }
    addRawOperations(transactional ? 1 : 4);
    add("GC", 5, this::collect);
    add("flush", 4, () -> f.stack.engine.flush());
    add("compact", transactional ? 5 : 10, this::compactAndCheck);
    add("maintain", 4, () -> f.stack.engine.maintain());
    add("pin a snapshot", 2, this::togglePin);
    add("reopen", 1, this::reopen);
  }

  private void addTransactionalOperations() {
    Transactions transactions = new Transactions(f, resolutions);
    add("transaction", 36, transactions::one);
    add("age", 6, thenCheck(transactions::age));
    add("resume", 12, transactions::resume);
    add("revisit", 8, resolutions::revisit);
    add("flashback", 2, this::flashBack);
    add("TiKV's records", 6, loads::writeAsTikv);
    add("delete range", 1, () -> deleteRange(f.txnKeys.run(f.random, 40)));
    add("backup", 2, loads::backUp);
    add("restore", 3, this::restore);
    add("snapshot", 2, thenCheck(loads::installTxnSnapshot));
  }

  private void addRawOperations(int share) {
    RawWrites writes = new RawWrites(f);
    add("raw write", 4 * share, transactional ? writes::write : thenCheck(writes::write));
    add("raw age", 1, writes::age);
    add("raw snapshot", share, thenCheck(() -> loads.installRawSnapshot(writes)));
    if (f.api != APIVersion.V2) {
      add("raw import", 1, () -> loads.importRaw(writes));
    }
    if (f.api != APIVersion.V1) {
      add("wait", 2 * share, () -> f.stack.advance(Duration.ofSeconds(f.random.nextInt(40))));
    }
  }

  /**
   * Each history has its own weights, so that some histories go for a long time without a given
   * operation.
   */
  private void add(String name, int weight, Runnable action) {
    operations.add(new Operation(name, weight * (1 + f.random.nextInt(3)), action));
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
    f.stack.asClient(this::applyRandomOperation);
  }

  private void applyRandomOperation() {
    int pick = f.random.nextInt(operations.stream().mapToInt(Operation::weight).sum());
    for (Operation operation : operations) {
      pick -= operation.weight();
      if (pick < 0) {
        done.add(operation.name());
        operation.action().run();
        break;
      }
    }
    checkSome();
  }

  private void checkSome() {
    if (transactional) {
      new ReadChecks(f).some();
      new ScanChecks(f).some();
    }
    if (!transactional || f.oneIn(3)) {
      new RawChecks(f).some();
    }
  }

  void checkEverything() {
    if (transactional) {
      new ReadChecks(f).everything();
    }
    new RawChecks(f).everything();
  }

  private void deleteRange(Run run) {
    resolutions.releasePessimisticLocks();
    ByteString start = wire(run.start());
    ByteString end = wire(run.end());
    if (f.oneIn(3)) {
      UnsafeDestroyRangeRequest.Builder request =
          UnsafeDestroyRangeRequest.newBuilder().setContext(CONTEXT);
      f.succeed(
          f.stack.txn().unsafeDestroyRange(request.setStartKey(start).setEndKey(end).build()));
    } else {
      DeleteRangeRequest.Builder request = DeleteRangeRequest.newBuilder().setContext(CONTEXT);
      f.succeed(f.stack.txn().deleteRange(request.setStartKey(start).setEndKey(end).build()));
    }
    f.model.deleteRange(run);
  }

  private void flashBack() {
    resolutions.releasePessimisticLocks();
    Flashback.draw(f).run(this::compact);
  }

  private void restore() {
    Run run = f.txnKeys.run(f.random, 60);
    deleteRange(run);
    switch (f.random.nextInt(12)) {
      case 0 -> reopen();
      case 1 -> compactAndCheck();
      case 2, 3, 4 -> checkSome();
      default -> {}
    }
    loads.restore(run);
  }

  /**
   * The safe point may stop anywhere in the history, so that only part of the garbage is collected.
   */
  private void collect() {
    StoreModel model = f.model;
    model.advanceSafePoint(
        f.oneIn(2)
            ? model.now() - f.random.nextInt(30)
            : f.random.nextLong(model.safePoint(), model.now() + 1));
    f.stack.releaseSnapshot();
    f.stack.collect();
    checkEverything();
  }

  private void compactAndCheck() {
    compact();
    checkEverything();
  }

  private void compact() {
    Run run = f.txnKeys.run(f.random, 60);
    boolean whole = !transactional || f.oneIn(2);
    f.stack.releaseSnapshot();
    f.stack.engine.compactRange(
        transactional ? f.pick(List.of(Cf.WRITE, Cf.WRITE, Cf.DEFAULT, Cf.LOCK)) : Cf.DEFAULT,
        whole ? Bytes.EMPTY : version(run.start(), -1),
        whole ? Bytes.EMPTY : version(run.end(), -1),
        f.oneIn(2));
  }

  /**
   * Opens or closes a snapshot. While it is open, compactions keep deleted and overwritten records.
   */
  private void togglePin() {
    if (pinned == null) {
      pinned = f.stack.engine.snapshot();
    } else {
      pinned.close();
      pinned = null;
    }
  }

  private void reopen() {
    resolutions.releasePessimisticLocks();
    f.reopen();
    pinned = null;
    checkEverything();
  }

  @Override
  public String toString() {
    List<String> last = done.subList(Math.max(0, done.size() - 12), done.size());
    return "step " + done.size() + ", after " + last + ", with " + f.api + " " + f.stack;
  }

  @Override
  public void close() {
    f.close();
  }
}
