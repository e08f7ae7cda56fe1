package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.meta.SpaceQuota;
import io.rutile.meta.etcd.EtcdKvService;
import io.rutile.meta.etcd.EtcdLeaseService;
import io.rutile.meta.etcd.EtcdNode;
import io.rutile.meta.etcd.EtcdWatchService;
import io.rutile.meta.etcd.WatchQuota;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import io.rutile.proto.etcdserverpb.Compare;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.rutile.proto.etcdserverpb.LeaseLeasesRequest;
import io.rutile.proto.etcdserverpb.LeaseRevokeRequest;
import io.rutile.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.WatchCreateRequest;
import io.rutile.proto.etcdserverpb.WatchRequest;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.server.OnePortServer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * Fuzzes the etcd API over gRPC; the first byte selects the method. A request must succeed or fail
 * with one of etcd's statuses. Only unparsable bytes may give UNKNOWN, and the store must keep
 * running.
 */
final class EtcdTarget implements FuzzTarget {
  private static final String ADDRESS = "127.0.0.1";

  /** The statuses with which etcd rejects requests. */
  private static final Set<Code> REJECTION_CODES =
      Set.of(Code.INVALID_ARGUMENT, Code.OUT_OF_RANGE, Code.NOT_FOUND, Code.FAILED_PRECONDITION);

  private record Method(String name, MethodType type, Parser<? extends MessageLite> parser) {
    static Method unary(String name, Parser<? extends MessageLite> parser) {
      return new Method("etcdserverpb." + name, MethodType.UNARY, parser);
    }

    static Method stream(String name, Parser<? extends MessageLite> parser) {
      return new Method("etcdserverpb." + name, MethodType.BIDI_STREAMING, parser);
    }

    boolean canParse(byte[] bytes) {
      try {
        parser.parseFrom(bytes);
        return true;
      } catch (InvalidProtocolBufferException e) {
        return false;
      }
    }
  }

  private static final List<Method> METHODS =
      List.of(
          Method.unary("KV/Range", RangeRequest.parser()),
          Method.unary("KV/Put", PutRequest.parser()),
          Method.unary("KV/DeleteRange", DeleteRangeRequest.parser()),
          Method.unary("KV/Txn", TxnRequest.parser()),
          Method.unary("KV/Compact", CompactionRequest.parser()),
          Method.unary("Lease/LeaseGrant", LeaseGrantRequest.parser()),
          Method.unary("Lease/LeaseRevoke", LeaseRevokeRequest.parser()),
          Method.unary("Lease/LeaseTimeToLive", LeaseTimeToLiveRequest.parser()),
          Method.unary("Lease/LeaseLeases", LeaseLeasesRequest.parser()),
          Method.stream("Lease/LeaseKeepAlive", LeaseKeepAliveRequest.parser()),
          Method.stream("Watch/Watch", WatchRequest.parser()));

  /** Sent after a fuzzed watch request, which may get no response itself. */
  private static final byte[] SENTINEL_WATCH =
      WatchRequest.newBuilder()
          .setCreateRequest(WatchCreateRequest.getDefaultInstance())
          .build()
          .toByteArray();

  private final PdStore pd;
  private final ThreadTimers timers = new ThreadTimers("fuzz-etcd");
  private final OnePortServer server;
  private final ChannelPool channels = new ChannelPool(ByteStream.CHANNEL_OPTIONS);

  EtcdTarget(Path directory) {
    pd = new PdStore(directory);
    EtcdNode node =
        new EtcdNode(pd.store, PdStore.MEMBER, 1, new SpaceQuota(pd.store, 0, Long.MAX_VALUE));
    server =
        OnePortServer.builder()
            .address(ADDRESS, 0)
            .service(new EtcdKvService(node))
            .service(new EtcdLeaseService(node, 100))
            .service(new EtcdWatchService(node, timers, new WatchQuota(Share.PD_WATCHES.bytes())))
            .start();
  }

  @Override
  public String name() {
    return "etcd";
  }

  @Override
  public List<byte[]> seeds() {
    ByteString a = ByteString.copyFromUtf8("a");
    ByteString c = ByteString.copyFromUtf8("c");
    PutRequest put = PutRequest.newBuilder().setKey(a).setValue(c).setPrevKv(true).build();
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(a)
            .setRangeEnd(c)
            .setLimit(2)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setSortTarget(RangeRequest.SortTarget.MOD)
            .build();
    DeleteRangeRequest deletion =
        DeleteRangeRequest.newBuilder().setKey(a).setRangeEnd(c).setPrevKv(true).build();
    TxnRequest inner =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(put.toBuilder().setLease(7)))
            .addFailure(RequestOp.newBuilder().setRequestDeleteRange(deletion))
            .build();
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(a)
                    .setTarget(Compare.CompareTarget.MOD)
                    .setModRevision(3)
                    .setResult(Compare.CompareResult.GREATER))
            .addSuccess(RequestOp.newBuilder().setRequestRange(range))
            .addSuccess(RequestOp.newBuilder().setRequestTxn(inner))
            .addFailure(RequestOp.newBuilder().setRequestPut(put))
            .build();
    WatchRequest watch =
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(a)
                    .setRangeEnd(c)
                    .setStartRevision(2)
                    .setPrevKv(true)
                    .setProgressNotify(true))
            .build();
    return List.of(
        seed(5, LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build()),
        seed(1, put),
        seed(0, range),
        seed(3, txn),
        seed(2, deletion),
        seed(4, CompactionRequest.newBuilder().setRevision(2).build()),
        seed(7, LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build()),
        seed(6, LeaseRevokeRequest.newBuilder().setID(8).build()),
        seed(8, LeaseLeasesRequest.getDefaultInstance()),
        seed(9, LeaseKeepAliveRequest.newBuilder().setID(7).build()),
        seed(10, watch));
  }

  private static byte[] seed(int method, MessageLite message) {
    byte[] body = message.toByteArray();
    byte[] seed = new byte[1 + body.length];
    seed[0] = (byte) method;
    System.arraycopy(body, 0, seed, 1, body.length);
    return seed;
  }

  @Override
  public void check(byte[] input) {
    if (input.length == 0) {
      return;
    }
    Method method = METHODS.get((input[0] & 0xFF) % METHODS.size());
    byte[] request = Arrays.copyOfRange(input, 1, input.length);
    var channel = channels.channel(ADDRESS + ':' + server.port());
    boolean valid = method.canParse(request);
    Status status =
        valid && method.name().endsWith("/Watch")
            ? ByteStream.awaitFirstResponse(channel, method.name(), request, SENTINEL_WATCH)
            : ByteStream.call(channel, method.name(), method.type(), request).status();
    if (!valid) {
      assertThat(status.getCode()).isEqualTo(Code.UNKNOWN);
    } else if (!status.isOk()) {
      assertThat(status.getCode()).as(status.toString()).isIn(REJECTION_CODES);
    }
    assertThat(pd.fatal).isEmpty();
  }

  @Override
  public void close() {
    channels.close();
    server.close();
    timers.close();
    pd.close();
  }
}
