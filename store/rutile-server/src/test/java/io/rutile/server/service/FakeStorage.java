package io.rutile.server.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.backup.log.UnloggedWrites;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.region.RegionErrorException;
import io.rutile.store.Store;
import io.rutile.txn.raw.RawGet;
import io.rutile.txn.raw.RawPut;
import io.rutile.txn.storage.BatchSink;
import io.rutile.txn.storage.RawKv;
import io.rutile.txn.storage.TxnKv;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** A storage facade whose methods the test supplies by name. */
final class FakeStorage {
  final Map<String, Function<Message, CompletionStage<?>>> methods = new ConcurrentHashMap<>();

  /** The sizes of the point get batches. */
  final List<Integer> getBatches = new CopyOnWriteArrayList<>();

  /** The sizes of the raw put batches. */
  final List<Integer> putBatches = new CopyOnWriteArrayList<>();

  Storage storage() {
    return new Storage(proxy(RawKv.class), proxy(TxnKv.class), UnloggedWrites.UNRECORDED);
  }

  /** A store that throws on every call, for tests that must not reach it. */
  static Store store() {
    return (Store)
        Proxy.newProxyInstance(
            Store.class.getClassLoader(),
            new Class<?>[] {Store.class},
            (self, method, arguments) -> {
              throw new IllegalStateException("the test does not expect " + method.getName());
            });
  }

  @SuppressWarnings("unchecked")
  private <T> T proxy(Class<T> facade) {
    return (T)
        Proxy.newProxyInstance(
            facade.getClassLoader(),
            new Class<?>[] {facade},
            (self, method, arguments) -> {
              if (method.getName().equals("getAll")) {
                getAll((List<Object>) arguments[0], (BatchSink<Object>) arguments[1]);
                return null;
              }
              if (method.getName().equals("putAll")) {
                putAll((List<RawPut>) arguments[0], (BatchSink<Object>) arguments[1]);
                return null;
              }
              return serve(method.getName(), (Message) arguments[0]);
            });
  }

  private void getAll(List<Object> requests, BatchSink<Object> sink) {
    getBatches.add(requests.size());
    for (int i = 0; i < requests.size(); i++) {
      int index = i;
      serve("get", request(requests.get(i)))
          .thenAccept(response -> sink.accept(new int[] {index}, List.of(response)));
    }
  }

  private void putAll(List<RawPut> requests, BatchSink<Object> sink) {
    putBatches.add(requests.size());
    for (int i = 0; i < requests.size(); i++) {
      int index = i;
      RawPut put = requests.get(i);
      RawPutRequest request =
          RawPutRequest.newBuilder()
              .setContext(put.context())
              .setKey(ByteString.copyFrom(put.key()))
              .setValue(ByteString.copyFrom(put.value()))
              .build();
      serve("put", request)
          .whenComplete((response, failure) ->
              sink.accept(
                  new int[] {index}, List.of(failure == null ? response : errorResponse(failure))));
    }
  }

  private static RawPutResponse errorResponse(Throwable failure) {
    if (!(failure instanceof RegionErrorException regionError)) {
      throw new IllegalStateException("expected a region error", failure);
    }
    return RawPutResponse.newBuilder().setRegionError(regionError.error()).build();
  }

  private static Message request(Object get) {
    return get instanceof RawGet raw
        ? RawGetRequest.newBuilder()
            .setContext(raw.context())
            .setKey(ByteString.copyFrom(raw.key()))
            .setCf(raw.cf())
            .build()
        : (Message) get;
  }

  private CompletionStage<?> serve(String name, Message request) {
    Function<Message, CompletionStage<?>> method = methods.get(name);
    if (method == null) {
      throw new IllegalStateException("the test does not expect " + name);
    }
    return method.apply(request);
  }
}
