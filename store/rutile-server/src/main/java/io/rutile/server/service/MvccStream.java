package io.rutile.server.service;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.EngineReader;
import io.rutile.proto.debugpb.ScanMvccRequest;
import io.rutile.proto.debugpb.ScanMvccResponse;
import io.rutile.rpc.server.ReadyStream;
import io.rutile.txn.mvcc.MvccInfos;
import io.rutile.txn.request.RequestMemory;

/**
 * Streams the MVCC records of a key range, no faster than the client reads. Created on the
 * transport's thread; {@link #send} blocks.
 */
final class MvccStream {
  private final ReadyStream<ScanMvccResponse> call;

  MvccStream(StreamObserver<ScanMvccResponse> call) {
    this.call = new ReadyStream<>(call);
  }

  void send(EngineReader engine, ScanMvccRequest request, RequestMemory memory) {
    byte[] from = request.getFromKey().toByteArray();
    byte[] to = request.getToKey().toByteArray();
    if (!isDataKey(from) || (to.length > 0 && !isDataKey(to))) {
      throw invalidArgument("from_key and to_key must begin with \"z\", the data key prefix");
    }
    if (to.length == 0 && request.getLimit() == 0) {
      throw invalidArgument("to_key or limit is required");
    }
    long[] sent = {0};
    MvccInfos.scan(
        engine,
        from,
        to.length == 0 ? KeyCodec.dataEndKey(Bytes.EMPTY) : to,
        memory,
        (key, info) -> {
          ScanMvccResponse response =
              ScanMvccResponse.newBuilder()
                  .setKey(UnsafeByteOperations.unsafeWrap(key))
                  .setInfo(info)
                  .build();
          boolean open = call.send(response);
          memory.close();
          return open && ++sent[0] != request.getLimit();
        });
    call.complete();
  }

  private static boolean isDataKey(byte[] key) {
    return key.length > 0 && key[0] == 'z';
  }

  private static RuntimeException invalidArgument(String text) {
    return Status.INVALID_ARGUMENT.withDescription(text).asRuntimeException();
  }
}
