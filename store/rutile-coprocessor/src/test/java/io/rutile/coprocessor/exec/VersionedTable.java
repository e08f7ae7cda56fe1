package io.rutile.coprocessor.exec;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Randoms;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.config.ConfigRecords;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.request.Coprocessor;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.txn.testing.TestStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A table of integers in a store with one region, and the history of its rows. */
final class VersionedTable implements AutoCloseable {
  static final int ID = 7;
  static final Context CONTEXT = Context.newBuilder().setRegionId(1).build();

  /** The datum flag of an integer in row format v1. */
  private static final int VAR_INT = 8;

  private final TestStorage store = new TestStorage(APIVersion.V1);
  private final Coprocessor coprocessor =
      new Coprocessor(
          store.storage(),
          store.clock(),
          Randoms.seeded(0),
          ConfigRecords.defaults(Coprocessor.Settings.class));
  private final NavigableMap<Long, List<@Nullable Long[]>> commits = new TreeMap<>();
  private @Nullable CommitRequest unresolved;

  static KeyRange range(long startHandle, long endHandle) {
    return new KeyRange(key(startHandle), key(endHandle));
  }

  long timestamp() {
    return store.tso();
  }

  Response serve(Request request) {
    return await(coprocessor.serve(request));
  }

  /** Writes rows, whose first column is the handle. */
  void commit(List<@Nullable Long[]> rows) {
    if (!rows.isEmpty()) {
      prewrite(rows);
      resolveLocks();
    }
  }

  /** Writes a row as the secondary key of a transaction that has committed only its primary. */
  void commitLeavingLock(@Nullable Long[] row) {
    prewrite(List.<@Nullable Long[]>of(row));
  }

  void resolveLocks() {
    if (unresolved != null) {
      assertThat(await(store.storage().txn().commit(unresolved)).hasError()).isFalse();
      unresolved = null;
    }
  }

  /** The rows that a read must see, in key order. */
  List<@Nullable Long[]> rows(long readTs, List<KeyRange> ranges) {
    Map<Long, @Nullable Long[]> newest = new TreeMap<>();
    commits
        .headMap(readTs, true)
        .values()
        .forEach(rows -> rows.forEach(row -> newest.put(row[0], row)));
    List<@Nullable Long[]> rows = new ArrayList<>();
    newest.forEach((handle, row) -> {
      byte[] key = key(handle);
      if (ranges.stream().anyMatch(range -> Bytes.inRange(key, range.start(), range.end()))) {
        rows.add(row);
      }
    });
    return rows;
  }

  private void prewrite(List<@Nullable Long[]> rows) {
    resolveLocks();
    long startTs = timestamp();
    PrewriteRequest.Builder prewrite =
        PrewriteRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(startTs)
            .setPrimaryLock(ByteString.copyFromUtf8("primary"));
    CommitRequest.Builder commit =
        CommitRequest.newBuilder().setContext(CONTEXT).setStartVersion(startTs);
    for (Long[] row : rows) {
      ByteString key = ByteString.copyFrom(key(Objects.requireNonNull(row[0])));
      prewrite.addMutations(
          Mutation.newBuilder().setOp(Op.Put).setKey(key).setValue(encodeRow(row)));
      commit.addKeys(key);
    }
    assertThat(await(store.storage().txn().prewrite(prewrite.build())).getErrorsList()).isEmpty();
    long commitTs = timestamp();
    unresolved = commit.setCommitVersion(commitTs).build();
    commits.put(commitTs, rows);
  }

  private static byte[] key(long handle) {
    return TableKeys.recordKey(ID, handle);
  }

  private static ByteString encodeRow(@Nullable Long[] row) {
    ByteWriter out = new ByteWriter();
    for (int column = 1; column < row.length; column++) {
      out.writeByte(VAR_INT).writeSignedVarint(column + 1);
      Long value = row[column];
      if (value == null) {
        out.writeByte(Datums.NIL);
      } else {
        out.writeByte(VAR_INT).writeSignedVarint(value);
      }
    }
    return ByteString.copyFrom(out.toByteArray());
  }

  @Override
  public void close() {
    store.close();
  }
}
