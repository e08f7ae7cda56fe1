package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.txn.storage.TxnStorage;
import io.rutile.verify.check.Operation;
import io.rutile.verify.check.RegisterModel.Call;
import io.rutile.verify.check.RegisterModel.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Simulated clients that read, write and compare-and-swap raw keys, and record their history. */
final class RegisterClients {
  static final int KEYS = 6;

  /** One in this many calls of a client uses its own key. */
  private static final int OWN_KEY_ONE_IN = 3;

  private static final long CALL_NANOS = 30 * SimWorld.SECOND;

  private final SimWorld world;
  private final List<Operation<Call, Response>> history = new ArrayList<>();

  RegisterClients(SimWorld world) {
    this.world = world;
  }

  static String key(int number) {
    return (char) ('a' + 4 * number) + "-register";
  }

  /**
   * Returns a key with a single writer, so that a lost write is detected. With concurrent writers,
   * a lost write could be mistaken for an overwritten one.
   */
  private static String ownKey(int client) {
    return (char) ('b' + 4 * client) + "-own";
  }

  List<Operation<Call, Response>> history() {
    return history;
  }

  /** Starts a client that runs until the deadline. */
  void start(int id, SplittableRandom random, long untilNanos) {
    world.start(
        "register-" + id,
        self -> {
          int nextValue = 0;
          String own = ownKey(id);
          Optional<String> lastValue = Optional.empty();
          while (world.now() < untilNanos) {
            String key = random.nextInt(OWN_KEY_ONE_IN) == 0 ? own : key(random.nextInt(KEYS));
            int roll = random.nextInt(100);
            if (roll < 45) {
              lastValue = call(self, id, new Call.Get(key));
            } else if (roll < 80) {
              call(self, id, new Call.Put(key, id + "." + nextValue++));
            } else if (roll < 85) {
              call(self, id, new Call.Delete(key));
            } else {
              lastValue = call(self, id, new Call.Get(key));
              call(self, id, new Call.CompareAndSwap(key, lastValue, id + "." + nextValue++));
            }
            self.sleep(random.nextLong(700 * SimWorld.MILLI));
          }
        });
  }

  /** Reads every key once. */
  void startFinalReads(int id) {
    world.start(
        "register-last",
        self -> {
          for (int i = 0; i < KEYS; i++) {
            call(self, id, new Call.Get(key(i)));
          }
          for (int client = 0; client < id; client++) {
            call(self, id, new Call.Get(ownKey(client)));
          }
        });
  }

  private Optional<String> call(Fiber self, int id, Call call) {
    long startNanos = world.now();
    boolean isWrite = !(call instanceof Call.Get);
    SimWorld.Outcome<Response> outcome = send(self, call);
    Response response = outcome.response();
    if (response != null) {
      history.add(new Operation<>(id, call, startNanos, response, world.now()));
      return response.value();
    }
    if (isWrite && outcome.mayHaveExecuted()) {
      history.add(new Operation<>(id, call, startNanos, Response.DONE, Operation.OPEN));
    }
    return Optional.empty();
  }

  private SimWorld.Outcome<Response> send(Fiber self, Call call) {
    ByteString key = ByteString.copyFromUtf8(call.key());
    return switch (call) {
      case Call.Get get ->
          send(
              self,
              call,
              (storage, context) ->
                  storage
                      .raw()
                      .get(RawGetRequest.newBuilder().setContext(context).setKey(key).build()),
              r -> r.hasRegionError() ? r.getRegionError() : null,
              r ->
                  Response.read(
                      r.getNotFound()
                          ? Optional.empty()
                          : Optional.of(r.getValue().toStringUtf8())));
      case Call.Put put ->
          send(
              self,
              call,
              (storage, context) ->
                  storage
                      .raw()
                      .put(
                          RawPutRequest.newBuilder()
                              .setContext(context)
                              .setKey(key)
                              .setValue(ByteString.copyFromUtf8(put.value()))
                              .setForCas(true)
                              .build()),
              r -> r.hasRegionError() ? r.getRegionError() : null,
              _ -> Response.DONE);
      case Call.Delete delete ->
          send(
              self,
              call,
              (storage, context) ->
                  storage
                      .raw()
                      .delete(
                          RawDeleteRequest.newBuilder()
                              .setContext(context)
                              .setKey(key)
                              .setForCas(true)
                              .build()),
              r -> r.hasRegionError() ? r.getRegionError() : null,
              _ -> Response.DONE);
      case Call.CompareAndSwap swap ->
          send(
              self,
              call,
              (storage, context) -> storage.raw().compareAndSwap(request(swap, key, context)),
              r -> r.hasRegionError() ? r.getRegionError() : null,
              this::toCasResponse);
    };
  }

  private static RawCASRequest request(Call.CompareAndSwap swap, ByteString key, Context context) {
    return RawCASRequest.newBuilder()
        .setContext(context)
        .setKey(key)
        .setValue(ByteString.copyFromUtf8(swap.value()))
        .setPreviousNotExist(swap.expected().isEmpty())
        .setPreviousValue(swap.expected().map(ByteString::copyFromUtf8).orElse(ByteString.EMPTY))
        .build();
  }

  private Response toCasResponse(RawCASResponse response) {
    if (!response.getSucceed()) {
      world.probes.hit("swap refused");
    }
    return Response.swap(
        response.getSucceed(),
        response.getPreviousNotExist()
            ? Optional.empty()
            : Optional.of(response.getPreviousValue().toStringUtf8()));
  }

  private <R> SimWorld.Outcome<Response> send(
      Fiber self,
      Call call,
      BiFunction<TxnStorage, Context, CompletionStage<R>> request,
      Function<R, @Nullable Error> regionError,
      Function<R, Response> toResponse) {
    SimWorld.Outcome<R> outcome =
        world.call(
            self,
            ByteString.copyFromUtf8(call.key()).toByteArray(),
            world.now() + CALL_NANOS,
            call instanceof Call.Get,
            request,
            regionError);
    R response = outcome.response();
    return new SimWorld.Outcome<>(
        response == null ? null : toResponse.apply(response), outcome.mayHaveExecuted());
  }
}
