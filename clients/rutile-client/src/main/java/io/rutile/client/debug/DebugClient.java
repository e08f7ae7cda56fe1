package io.rutile.client.debug;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.CallFailures;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import java.util.function.Function;
import java.util.function.Supplier;

/** Blocking calls to one store: no region is looked up and nothing is retried. Thread-safe. */
public final class DebugClient {
  private final String address;
  private final Channel channel;

  /**
   * @param channels owned by the caller
   */
  public DebugClient(ChannelPool channels, String address) {
    this.address = address;
    this.channel = channels.channel(address);
  }

  /**
   * Connects to a store listed by PD. If another store has taken over its address, the calls fail.
   */
  public DebugClient(ChannelPool channels, long clusterId, Store store) {
    this.address = store.getAddress();
    this.channel = channels.channel(new ServerTarget(clusterId, store.getId(), address));
  }

  /**
   * Calls the Debug service.
   *
   * @throws DebugException if the call fails
   */
  public <R> R debug(Function<DebugGrpc.DebugBlockingStub, R> call) {
    return translateErrors(() -> call.apply(DebugGrpc.newBlockingStub(channel)));
  }

  /**
   * Calls the Tikv service.
   *
   * @throws DebugException if the call fails
   */
  public <R> R tikv(Function<TikvGrpc.TikvBlockingStub, R> call) {
    return translateErrors(() -> call.apply(TikvGrpc.newBlockingStub(channel)));
  }

  private <R> R translateErrors(Supplier<R> call) {
    try {
      return call.get();
    } catch (StatusRuntimeException e) {
      boolean notFound = e.getStatus().getCode() == Status.Code.NOT_FOUND;
      throw new DebugException(address + ": " + CallFailures.describe(e), notFound, e);
    }
  }
}
