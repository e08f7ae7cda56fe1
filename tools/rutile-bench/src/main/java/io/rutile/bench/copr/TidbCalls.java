package io.rutile.bench.copr;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.internal.route.Route;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.coprocessor.KeyRange;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Makes the same kinds of calls as TiDB, so that {@code bin/train-start} gets their classes into
 * the startup cache. It measures nothing, and writes into a table's key range, so use it only on
 * disposable clusters.
 */
@Command(
    name = "tidb-calls",
    hidden = true,
    description = "Sends TiDB's RPCs to train the startup cache.")
public final class TidbCalls implements Callable<Integer> {
  private static final int ROUNDS = 60;
  private static final int ROWS_PER_ROUND = 20;
  private static final int ROUNDS_PER_SPLIT = 20;
  private static final int REQ_TYPE_DAG = 103;
  private static final List<TransactionOptions> COMMIT_MODES =
      List.of(
          TransactionOptions.OPTIMISTIC.withOnePhaseCommit(false).withAsyncCommit(false),
          TransactionOptions.OPTIMISTIC.withOnePhaseCommit(false),
          TransactionOptions.OPTIMISTIC);

  @Option(names = "--pd", required = true, split = ",", description = "PD endpoints.")
  List<String> endpoints = List.of();

  /** A region's leader, and the context of requests to it. */
  private record Leader(TikvGrpc.TikvBlockingStub store, Context context) {}

  @Override
  public Integer call() throws StatusException, InterruptedException {
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        PdClient pd =
            GrpcPdClient.connect(channels, endpoints, Clock.system(), Duration.ofSeconds(10));
        Rutile db = Rutile.connect(pd.leaderAddress())) {
      for (int round = 0; round < ROUNDS; round++) {
        insert(db, round);
        Leader leader = leaderOfTable(channels, pd);
        query(leader, PdClient.await(pd.tso()));
        inspectRow(leader, PdClient.await(pd.tso()));
        TidbPdCalls.publishWatchedKey(channels.channel(pd.leaderAddress()));
        TidbPdCalls.locate(channels.channel(pd.leaderAddress()), pd.clusterId());
        if (round % ROUNDS_PER_SPLIT == 0) {
          ByteString splitKey = unsafeWrap(SampleTable.PLAIN.key(round - ROUNDS));
          leader.store.splitRegion(
              SplitRegionRequest.newBuilder()
                  .setContext(leader.context)
                  .addSplitKeys(splitKey)
                  .build());
          query(
              leader,
              PdClient.await(pd.tso())); // This query fails, because the split changed the epoch.
        }
      }
    }
    return 0;
  }

  private static void insert(Rutile db, int round) {
    SplittableRandom random = new SplittableRandom(round);
    Transaction transaction = db.begin(COMMIT_MODES.get(round % COMMIT_MODES.size()));
    for (int row = 0; row < ROWS_PER_ROUND; row++) {
      long number = (long) round * ROWS_PER_ROUND + row;
      Bytes key = Bytes.of(SampleTable.PLAIN.key(number));
      if (row == 0 && round % 2 == 0) {
        transaction.getForUpdate(key);
      }
      transaction.put(key, Bytes.of(SampleTable.PLAIN.row(random)));
      transaction.put(
          Bytes.of(SampleTable.LINEITEM.key(number)), Bytes.of(SampleTable.LINEITEM.row(random)));
    }
    transaction.commit();
  }

  private static Leader leaderOfTable(ChannelPool channels, PdClient pd) {
    RegionInfo info =
        PdClient.await(pd.getRegion(KeyCodec.encode(SampleTable.PLAIN.key(0)))).orElseThrow();
    Peer peer = info.leader() == null ? info.region().getPeers(0) : info.leader();
    String address = PdClient.await(pd.getStore(peer.getStoreId())).getAddress();
    return new Leader(
        TikvGrpc.newBlockingStub(channels.channel(address)), Route.contextOf(info.region(), peer));
  }

  private static void query(Leader leader, long now) {
    for (SampleQuery query : SampleQuery.values()) {
      KeyRange rows =
          KeyRange.newBuilder()
              .setStart(unsafeWrap(query.table.key(0)))
              .setEnd(unsafeWrap(query.table.end()))
              .build();
      ByteString plan =
          query.request().toBuilder().setCollectExecutionSummaries(true).build().toByteString();
      leader.store.coprocessor(
          Request.newBuilder()
              .setContext(leader.context)
              .setTp(REQ_TYPE_DAG)
              .setStartTs(now)
              .setData(plan)
              .addRanges(rows)
              .build());
    }
  }

  private static void inspectRow(Leader leader, long now) {
    ByteString key = unsafeWrap(SampleTable.PLAIN.key(0));
    Context context = leader.context;
    leader.store.kvBatchGet(
        BatchGetRequest.newBuilder().setContext(context).addKeys(key).setVersion(now).build());
    leader.store.mvccGetByKey(
        MvccGetByKeyRequest.newBuilder().setContext(context).setKey(key).build());
    leader.store.kvCheckTxnStatus(
        CheckTxnStatusRequest.newBuilder()
            .setContext(context)
            .setPrimaryKey(key)
            .setLockTs(now)
            .build());
    leader.store.kvResolveLock(
        ResolveLockRequest.newBuilder()
            .setContext(context)
            .addKeys(key)
            .setStartVersion(now)
            .build());
  }
}
