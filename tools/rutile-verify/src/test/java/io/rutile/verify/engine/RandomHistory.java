package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.bytes;
import static io.rutile.verify.engine.KeySpace.version;
import static io.rutile.verify.engine.KeySpace.wire;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRangeRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.verify.engine.KeySpace.Run;
import io.rutile.verify.engine.StoreModel.Intent;
import io.rutile.verify.engine.StoreModel.Version;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Applies random operations to a {@link StackUnderTest} and to the model. */
final class RandomHistory implements AutoCloseable {
  private record Operation(String name, int weight, Runnable action) {}

  private final Path directory;
  private final SplittableRandom random;
  private final StoreModel model = new StoreModel();
  private final List<Operation> operations = new ArrayList<>();
  private final List<String> done = new ArrayList<>();
  private StackUnderTest stack;
  private TreeMap<String, TreeMap<Long, Version>> backup = new TreeMap<>();
  private @Nullable EngineSnapshot pinned;
  private int serial;

  RandomHistory(Path directory, long seed) {
    this.directory = directory;
    this.random = new SplittableRandom(seed);
    this.stack = new StackUnderTest(directory.resolve("db"), model, random);
    add("transaction", 24, this::transaction);
    add("resolve", 6, this::resolveOldest);
    add("TiKV's records", 8, this::writeAsTikv);
    add("raw write", 10, this::writeRaw);
    add("delete range", 1, () -> deleteRange(KeySpace.TXN.run(random, 40)));
    add("backup", 3, this::backUp);
    add("restore", 4, this::restore);
    add("GC", 5, this::collect);
    add("flush", 4, () -> stack.engine.flush());
    add("compact", 4, this::compact);
    add("maintain", 4, () -> stack.engine.maintain());
    add("pin a snapshot", 2, this::togglePin);
    add("reopen", 1, this::reopen);
  }

  /** Each history has its own mix, so that some have long stretches without an operation. */
  private void add(String name, int weight, Runnable action) {
    operations.add(new Operation(name, weight * (1 + random.nextInt(3)), action));
  }

  void step() {
    stack.asClient(this::applyRandomOperation);
  }

  private void applyRandomOperation() {
    int pick = random.nextInt(operations.stream().mapToInt(Operation::weight).sum());
    for (Operation operation : operations) {
      pick -= operation.weight();
      if (pick < 0) {
        done.add(operation.name());
        operation.action().run();
        break;
      }
    }
    reads().some();
  }

  ReadChecks reads() {
    return new ReadChecks(stack, model, random);
  }

  private void transaction() {
    long startTs = model.nextTs();
    Op usual = List.of(Op.Put, Op.Put, Op.Del, Op.Del, Op.Lock).get(random.nextInt(5));
    PrewriteRequest.Builder request = PrewriteRequest.newBuilder().setContext(CONTEXT);
    for (String key : KeySpace.TXN.run(random, random.nextBoolean() ? 3 : 40).keys()) {
      if (!model.locks.containsKey(key)) {
        Op op = random.nextInt(30) == 0 ? Op.Put : usual;
        String value = op == Op.Put ? newValue() : "";
        request.addMutations(
            Mutation.newBuilder().setOp(op).setKey(wire(key)).setValue(wire(value)));
        model.locks.put(key, new Intent(startTs, op, value));
      }
    }
    if (request.getMutationsCount() == 0) {
      return;
    }
    request.setPrimaryLock(request.getMutations(0).getKey()).setStartVersion(startTs);
    succeed(stack.txn().prewrite(request.setLockTtl(1000).build()));
    if (random.nextInt(8) > 0) {
      resolve(startTs);
    }
  }

  private void resolveOldest() {
    model.locks.values().stream().mapToLong(Intent::startTs).min().ifPresent(this::resolve);
  }

  private void resolve(long startTs) {
    List<String> keys =
        model.locks.keySet().stream()
            .filter(key -> model.locks.get(key).startTs() == startTs)
            .toList();
    if (random.nextInt(6) == 0) {
      BatchRollbackRequest.Builder request = BatchRollbackRequest.newBuilder().setContext(CONTEXT);
      keys.forEach(key -> request.addKeys(wire(key)));
      succeed(stack.txn().batchRollback(request.setStartVersion(startTs).build()));
      keys.forEach(model.locks::remove);
      return;
    }
    long commitTs = model.nextTs();
    CommitRequest.Builder request = CommitRequest.newBuilder().setContext(CONTEXT);
    keys.forEach(key -> request.addKeys(wire(key)));
    succeed(
        stack.txn().commit(request.setStartVersion(startTs).setCommitVersion(commitTs).build()));
    keys.forEach(key -> model.commit(key, commitTs));
  }

  /** Records with the hints and optional fields that a replica gets from a TiKV leader. */
  private void writeAsTikv() {
    TreeMap<byte[], byte[]> records = new TreeMap<>(Bytes.ORDER);
    boolean deletes = random.nextBoolean();
    long deleteStartTs = model.nextTs();
    long deleteTs = model.nextTs();
    long rollbackTs = model.nextTs();
    long startTs = model.nextTs();
    long commitTs = model.nextTs();
    for (String key : KeySpace.TXN.run(random, 40).keys()) {
      if (model.locks.containsKey(key)) {
        continue;
      }
      if (deletes) {
        records.put(
            version(key, deleteTs), new Write(WriteType.DELETE, deleteStartTs, null).encode());
        model.versions(key).put(deleteTs, new Version(deleteStartTs, null));
      }
      records.put(
          version(key, rollbackTs), Write.rollback(rollbackTs, random.nextBoolean()).encode());
      Map.Entry<Long, Version> last = model.versions(key).lastEntry();
      boolean absent = last == null || last.getValue().value() == null;
      Write write;
      if (!absent && random.nextInt(4) == 0) {
        String value = "v" + ++serial;
        write = new Write(WriteType.PUT, startTs, bytes(value), true, 0L, LastChange.UNKNOWN, 1);
        model.versions(key).put(commitTs, new Version(startTs, value));
      } else {
        // TiKV says "does not exist" above a Delete too, and the distance is only an estimate.
        LastChange hint =
            absent
                ? LastChange.NOT_EXIST
                : new LastChange.Exist(last.getKey(), 1 + random.nextInt(16));
        write = new Write(WriteType.LOCK, startTs, null).withLastChange(hint);
      }
      records.put(version(key, commitTs), write.encode());
    }
    load(Cf.WRITE, records, false);
  }

  private void writeRaw() {
    Run run = KeySpace.RAW.run(random, 20);
    int kind = random.nextInt(10);
    if (kind == 0) {
      RawDeleteRangeRequest.Builder request =
          RawDeleteRangeRequest.newBuilder().setContext(CONTEXT);
      succeed(
          stack
              .raw()
              .deleteRange(
                  request.setStartKey(wire(run.start())).setEndKey(wire(run.end())).build()));
      model.raw.subMap(run.start(), run.end()).clear();
    } else if (kind == 1) {
      TreeMap<byte[], byte[]> entries = new TreeMap<>(Bytes.ORDER);
      for (String key : run.keys()) {
        model.raw.put(key, newValue());
        entries.put(KeyCodec.dataKey(bytes(key)), bytes(model.raw.get(key)));
      }
      load(Cf.DEFAULT, entries, true);
    } else {
      run.keys().forEach(this::writeRawKey);
    }
  }

  private void writeRawKey(String key) {
    if (random.nextBoolean()) {
      reads().rawGet(key); // A put writes through to a cached row.
    }
    if (random.nextInt(4) == 0) {
      succeed(
          stack
              .raw()
              .delete(RawDeleteRequest.newBuilder().setContext(CONTEXT).setKey(wire(key)).build()));
      model.raw.remove(key);
    } else {
      model.raw.put(key, newValue());
      RawPutRequest.Builder request =
          RawPutRequest.newBuilder().setContext(CONTEXT).setKey(wire(key));
      succeed(stack.raw().put(request.setValue(wire(model.raw.get(key))).build()));
    }
    if (random.nextBoolean()) {
      reads().rawGet(key);
    }
  }

  private void deleteRange(Run run) {
    if (random.nextInt(3) == 0) {
      UnsafeDestroyRangeRequest.Builder request =
          UnsafeDestroyRangeRequest.newBuilder().setContext(CONTEXT);
      succeed(
          stack
              .txn()
              .unsafeDestroyRange(
                  request.setStartKey(wire(run.start())).setEndKey(wire(run.end())).build()));
    } else {
      DeleteRangeRequest.Builder request = DeleteRangeRequest.newBuilder().setContext(CONTEXT);
      succeed(
          stack
              .txn()
              .deleteRange(
                  request.setStartKey(wire(run.start())).setEndKey(wire(run.end())).build()));
    }
    model.deleteRange(run.start(), run.end());
  }

  private void backUp() {
    backup = new TreeMap<>();
    model.rows.forEach((key, versions) -> backup.put(key, new TreeMap<>(versions)));
  }

  /** Puts back old versions with their timestamps: the newest as BR does, or all as a log does. */
  private void restore() {
    Run run = KeySpace.TXN.run(random, 60);
    deleteRange(run);
    switch (random.nextInt(12)) {
      case 0 -> reopen();
      case 1 -> compact();
      case 2, 3, 4 -> reads().some();
      default -> {}
    }
    boolean newestOnly = random.nextBoolean();
    TreeMap<byte[], byte[]> values = new TreeMap<>(Bytes.ORDER);
    TreeMap<byte[], byte[]> records = new TreeMap<>(Bytes.ORDER);
    backup
        .subMap(run.start(), run.end())
        .forEach((key, versions) ->
            versions.forEach((commitTs, old) -> {
              if (!newestOnly || commitTs.equals(versions.lastKey())) {
                byte[] value = old.value() == null ? null : bytes(old.value());
                boolean isLong = value != null && value.length > Lock.SHORT_VALUE_MAX;
                if (isLong) {
                  values.put(version(key, old.startTs()), value);
                }
                WriteType type = value == null ? WriteType.DELETE : WriteType.PUT;
                records.put(
                    version(key, commitTs),
                    new Write(type, old.startTs(), isLong ? null : value).encode());
                model.versions(key).put(commitTs, old);
              }
            }));
    boolean ingests = random.nextBoolean();
    load(Cf.DEFAULT, values, ingests);
    load(Cf.WRITE, records, ingests);
  }

  private void load(Cf cf, TreeMap<byte[], byte[]> entries, boolean ingests) {
    if (ingests && !entries.isEmpty()) {
      Path file = directory.resolve(++serial + ".sst");
      try (SstWriter writer = stack.engine.newSstWriter(cf, file)) {
        entries.forEach(writer::put);
        writer.finish();
      }
      stack.engine.ingest(cf, List.of(file), true);
    } else {
      try (WriteBatch batch = stack.engine.newWriteBatch()) {
        entries.forEach((key, value) -> batch.put(cf, key, value));
        stack.engine.write(batch, false);
      }
    }
  }

  private void collect() {
    model.advanceSafePoint(model.now() - random.nextInt(30));
    stack.releaseSnapshot();
    stack.collect();
    reads().everything();
  }

  private void compact() {
    Run run = KeySpace.TXN.run(random, 60);
    boolean whole = random.nextBoolean();
    stack.releaseSnapshot();
    stack.engine.compactRange(
        anyCf(),
        whole ? Bytes.EMPTY : version(run.start(), -1),
        whole ? Bytes.EMPTY : version(run.end(), -1),
        random.nextBoolean());
    reads().everything();
  }

  /** Compactions keep deleted and overwritten records for an open snapshot. */
  private void togglePin() {
    if (pinned == null) {
      pinned = stack.engine.snapshot();
    } else {
      pinned.close();
      pinned = null;
    }
  }

  private void reopen() {
    stack.close();
    pinned = null;
    stack = new StackUnderTest(directory.resolve("db"), model, random);
    reads().everything();
  }

  private Cf anyCf() {
    return List.of(Cf.WRITE, Cf.WRITE, Cf.DEFAULT, Cf.LOCK).get(random.nextInt(4));
  }

  private String newValue() {
    return "v" + ++serial + ".".repeat(random.nextInt(5) == 0 ? Lock.SHORT_VALUE_MAX : 0);
  }

  private void succeed(CompletionStage<? extends Message> response) {
    assertThat(stack.await(response).getAllFields().keySet())
        .noneMatch(field -> field.getName().contains("error"));
  }

  @Override
  public String toString() {
    List<String> last = done.subList(Math.max(0, done.size() - 12), done.size());
    return "step " + done.size() + ", after " + last + ", with " + stack;
  }

  @Override
  public void close() {
    stack.close();
  }
}
