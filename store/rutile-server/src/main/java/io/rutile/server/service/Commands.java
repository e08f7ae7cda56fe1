package io.rutile.server.service;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request.CmdCase;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.txn.read.Encoded;
import io.rutile.txn.storage.RawKv;
import io.rutile.txn.storage.TxnKv;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The table of all data requests that a store serves: the method, whether it may change data, and
 * its handler. The unary RPC, the BatchCommands item and the metrics derive from each entry.
 * Immutable.
 */
final class Commands {
  final Command<GetRequest, GetResponse> get;
  final Command<RawGetRequest, RawGetResponse> rawGet;
  final Command<RawPutRequest, RawPutResponse> rawPut;
  final Command<Request, Response> coprocessor;

  private final RpcMetrics metrics;
  private final List<Command<?, ?>> all = new ArrayList<>();
  private final Map<CmdCase, Command<?, ?>> items = new EnumMap<>(CmdCase.class);

  Commands(Storage storage, CoprocessorCall coprocessorCall, SplitRpc split, RpcMetrics metrics) {
    this.metrics = metrics;
    RawKv raw = storage.raw();
    TxnKv txn = storage.txn();
    RangeDeletions ranges = new RangeDeletions(txn, storage.unloggedWrites());

    get = read(TikvGrpc.getKvGetMethod(), txn::get);
    read(TikvGrpc.getKvBatchGetMethod(), txn::batchGet);
    scan(TikvGrpc.getKvScanMethod(), txn::encodedScan);
    write(TikvGrpc.getKvPrewriteMethod(), txn::prewrite);
    write(TikvGrpc.getKvCommitMethod(), txn::commit);
    write(TikvGrpc.getKvPessimisticLockMethod(), txn::pessimisticLock);
    write(TikvGrpc.getKVPessimisticRollbackMethod(), txn::pessimisticRollback);
    write(TikvGrpc.getKvBatchRollbackMethod(), txn::batchRollback);
    write(TikvGrpc.getKvCleanupMethod(), txn::cleanup);
    write(TikvGrpc.getKvTxnHeartBeatMethod(), txn::txnHeartBeat);
    write(TikvGrpc.getKvCheckTxnStatusMethod(), txn::checkTxnStatus);
    write(TikvGrpc.getKvCheckSecondaryLocksMethod(), txn::checkSecondaryLocks);
    read(TikvGrpc.getKvScanLockMethod(), txn::scanLock);
    write(TikvGrpc.getKvResolveLockMethod(), txn::resolveLock);
    write(TikvGrpc.getKvFlushMethod(), txn::flush);
    read(TikvGrpc.getKvBufferBatchGetMethod(), txn::bufferBatchGet);
    write(TikvGrpc.getKvDeleteRangeMethod(), ranges::deleteRange);
    write(TikvGrpc.getUnsafeDestroyRangeMethod(), ranges::unsafeDestroyRange);
    write(TikvGrpc.getKvPrepareFlashbackToVersionMethod(), txn::prepareFlashbackToVersion);
    write(TikvGrpc.getKvFlashbackToVersionMethod(), txn::flashbackToVersion);
    read(TikvGrpc.getBroadcastTxnStatusMethod(), txn::broadcastTxnStatus);
    read(TikvGrpc.getGetLockWaitInfoMethod(), txn::getLockWaitInfo);
    read(TikvGrpc.getMvccGetByKeyMethod(), txn::mvccGetByKey);
    read(TikvGrpc.getMvccGetByStartTsMethod(), txn::mvccGetByStartTs);

    rawGet = read(TikvGrpc.getRawGetMethod(), raw::get);
    read(TikvGrpc.getRawBatchGetMethod(), raw::batchGet);
    scan(TikvGrpc.getRawScanMethod(), raw::encodedScan);
    scan(TikvGrpc.getRawBatchScanMethod(), raw::encodedBatchScan);
    rawPut = write(TikvGrpc.getRawPutMethod(), raw::put);
    write(TikvGrpc.getRawBatchPutMethod(), raw::batchPut);
    write(TikvGrpc.getRawDeleteMethod(), raw::delete);
    write(TikvGrpc.getRawBatchDeleteMethod(), raw::batchDelete);
    write(TikvGrpc.getRawDeleteRangeMethod(), raw::deleteRange);
    write(TikvGrpc.getRawCompareAndSwapMethod(), raw::compareAndSwap);
    read(TikvGrpc.getRawGetKeyTTLMethod(), raw::getKeyTtl);
    read(TikvGrpc.getRawChecksumMethod(), raw::checksum);

    coprocessor = read(TikvGrpc.getCoprocessorMethod(), coprocessorCall::serve);
    write(TikvGrpc.getSplitRegionMethod(), split::split);
  }

  private <Q extends Message, R extends Message> Command<Q, R> read(
      MethodDescriptor<Q, R> method, Function<Q, CompletionStage<R>> serve) {
    return add(new Command<>(method, ResponseFormat.messages(method), metrics, false, serve));
  }

  private <Q extends Message, R extends Message> Command<Q, R> write(
      MethodDescriptor<Q, R> method, Function<Q, CompletionStage<R>> serve) {
    return add(new Command<>(method, ResponseFormat.messages(method), metrics, true, serve));
  }

  private <Q extends Message, R extends Message> void scan(
      MethodDescriptor<Q, R> method, Function<Q, CompletionStage<Encoded<R>>> serve) {
    add(new Command<>(method, ResponseFormat.encoded(method), metrics, false, serve));
  }

  private <Q extends Message, R> Command<Q, R> add(Command<Q, R> command) {
    all.add(command);
    CmdCase item = CmdCase.forNumber(command.itemNumber());
    if (item != CmdCase.CMD_NOT_SET) {
      items.put(item, command);
    }
    return command;
  }

  List<Command<?, ?>> all() {
    return Collections.unmodifiableList(all);
  }

  /** The command of an item, or null for items that are unsupported or are not data requests. */
  @Nullable Command<?, ?> of(CmdCase item) {
    return items.get(item);
  }
}
