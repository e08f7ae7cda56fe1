package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.proto.importsstpb.RawWriteBatch;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.RawBatchDeleteRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRangeRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.txn.storage.RawKv;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import io.rutile.verify.pairs.Version;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * The only writer of a raw table. It repeats each request until it is acknowledged, so that the
 * {@link History} knows the order of a key's values.
 */
final class RawWriter {
  private static final long MAX_PAUSE_NANOS = 2 * World.SECOND;
  private static final List<Long> TTL_SECONDS = List.of(0L, 0L, 3L, 10L, 3600L);

  /** Stores count TTLs in whole seconds. */
  private static final long ROUNDING_MILLIS = 1_000;

  private static final int MAX_KEYS = 3;

  private record Write(Change change, SortedMap<String, Optional<String>> values, long ttl) {
    List<String> keysIn(Slice slice) {
      return slice.keys().stream().filter(values::containsKey).toList();
    }

    ByteString value(String key) {
      return Latin1.toByteString(Objects.requireNonNull(values.get(key)).orElseThrow());
    }
  }

  private final TableCluster cluster;
  private final World world;
  private final History history;
  private final Table table;
  private final SplittableRandom random;
  private final APIVersion api;
  private final boolean ingestsEnabled;
  private long ingestCount;

  RawWriter(TableCluster cluster, History history, Table table, SplittableRandom random) {
    this.cluster = cluster;
    this.world = cluster.world();
    this.history = history;
    this.table = table;
    this.random = random;
    this.api = cluster.layout.api();
    this.ingestsEnabled = random.nextInt(3) == 0;
  }

  void start(Phase phase) {
    world.start(
        "raw-writer",
        self -> {
          while (phase.sleep(random.nextLong(MAX_PAUSE_NANOS))) {
            switch (random.nextInt(ingestsEnabled ? 0 : 1, 16)) {
              case 0 -> ingest();
              case 1 -> deleteRange();
              case 2, 3 -> write(plan(false), this::delete);
              default -> write(plan(true), this::put);
            }
          }
        });
  }

  private Write plan(boolean puts) {
    SortedMap<String, Optional<String>> values = new TreeMap<>();
    for (String key : RandomChoices.someOf(random, table.keys(), MAX_KEYS)) {
      values.put(
          key,
          puts
              ? Optional.of(Table.randomRow(random, key, random.nextBoolean()))
              : Optional.empty());
    }
    long ttl = puts && api != APIVersion.V1 ? RandomChoices.oneOf(random, TTL_SECONDS) : 0;
    if (api == APIVersion.V2) {
      return new Write(ttl == 0 ? Change.RAW_V2_WRITE : Change.RAW_V2_TTL_WRITE, values, ttl);
    }
    return new Write(ttl == 0 ? Change.RAW_WRITE : Change.RAW_TTL_WRITE, values, ttl);
  }

  private void write(Write write, BiPredicate<Slice, Write> request) {
    long fromTs = world.timestamp();
    long fromMillis = world.wallMillis();
    cluster.forEachRegion(
        table, slice -> write.keysIn(slice).isEmpty() || request.test(slice, write));
    long doneTs = world.timestamp();
    long ttlMillis = TimeUnit.SECONDS.toMillis(write.ttl());
    Version.Expiry expiry =
        ttlMillis == 0
            ? Version.Expiry.NEVER
            : new Version.Expiry(
                fromMillis + ttlMillis - ROUNDING_MILLIS,
                world.wallMillis() + ttlMillis + ROUNDING_MILLIS);
    write
        .values()
        .forEach((key, value) ->
            history.add(new Version(key, write.change(), fromTs, doneTs, value, expiry)));
  }

  private boolean put(Slice slice, Write write) {
    List<String> keys = write.keysIn(slice);
    if (keys.size() > 1 || random.nextInt(3) == 0) {
      RawBatchPutRequest.Builder request =
          RawBatchPutRequest.newBuilder().setContext(slice.context()).addTtls(write.ttl());
      keys.forEach(key ->
          request.addPairsBuilder().setKey(Latin1.toByteString(key)).setValue(write.value(key)));
      return succeeds(slice, raw -> raw.batchPut(request.build()));
    }
    if (random.nextInt(3) == 0) {
      return swap(slice, write);
    }
    String key = keys.getFirst();
    RawPutRequest request =
        RawPutRequest.newBuilder()
            .setContext(slice.context())
            .setKey(Latin1.toByteString(key))
            .setValue(write.value(key))
            .setTtl(write.ttl())
            .setForCas(random.nextBoolean())
            .build();
    return succeeds(slice, raw -> raw.put(request));
  }

  /**
   * Writes with compare-and-swap. It first expects the key to be absent, then retries with the
   * previous value from the response.
   */
  private boolean swap(Slice slice, Write write) {
    String key = write.keysIn(slice).getFirst();
    RawCASRequest.Builder request =
        RawCASRequest.newBuilder()
            .setContext(slice.context())
            .setKey(Latin1.toByteString(key))
            .setValue(write.value(key))
            .setTtl(write.ttl())
            .setPreviousNotExist(true);
    while (true) {
      RawCASRequest sent = request.build();
      RawCASResponse response =
          cluster.callLeader(slice, store -> store.raw().compareAndSwap(sent));
      if (!Responses.succeeded(response) || response.getSucceed()) {
        return response.getSucceed();
      }
      request
          .setPreviousNotExist(response.getPreviousNotExist())
          .setPreviousValue(response.getPreviousValue());
    }
  }

  private boolean delete(Slice slice, Write write) {
    if (write.keysIn(slice).size() == 1) {
      var request = RawDeleteRequest.newBuilder().setContext(slice.context());
      request.setKey(Latin1.toByteString(write.keysIn(slice).getFirst()));
      return succeeds(slice, raw -> raw.delete(request.build()));
    }
    RawBatchDeleteRequest request =
        RawBatchDeleteRequest.newBuilder()
            .setContext(slice.context())
            .addAllKeys(Latin1.toByteString(write.keysIn(slice)))
            .build();
    return succeeds(slice, raw -> raw.batchDelete(request));
  }

  private void deleteRange() {
    SortedMap<String, Optional<String>> values = new TreeMap<>();
    table.keys().forEach(key -> values.put(key, Optional.empty()));
    write(
        new Write(Change.RAW_DELETE_RANGE, values, 0),
        (slice, _) -> {
          RawDeleteRangeRequest request =
              RawDeleteRangeRequest.newBuilder()
                  .setContext(slice.context())
                  .setStartKey(ByteString.copyFrom(slice.start()))
                  .setEndKey(ByteString.copyFrom(slice.end()))
                  .build();
          return succeeds(slice, raw -> raw.deleteRange(request));
        });
  }

  /**
   * Ingests raw SSTs. In API V2 the client chooses the timestamp of the ingested versions. It must
   * be older than later writes, but earlier writes would then hide the ingested versions, so the
   * table is emptied first.
   */
  private void ingest() {
    if (api == APIVersion.V2) {
      deleteRange();
    }
    long versionTs = ++ingestCount;
    Write planned = plan(true);
    write(
        new Write(Change.RAW_INGEST, planned.values(), planned.ttl()),
        (slice, write) -> {
          RawWriteBatch.Builder batch =
              RawWriteBatch.newBuilder().setTtl(write.ttl()).setTs(versionTs);
          List<String> keys = write.keysIn(slice);
          keys.forEach(key ->
              batch.addPairsBuilder().setKey(Latin1.toByteString(key)).setValue(write.value(key)));
          return TableImport.ingest(
              cluster,
              slice,
              keys,
              random,
              (store, meta) -> store.writeRawSst(meta, batch.build()));
        });
  }

  private <R extends Message> boolean succeeds(
      Slice slice, Function<RawKv, CompletionStage<R>> request) {
    return Responses.succeeded(cluster.callLeader(slice, store -> request.apply(store.raw())));
  }
}
