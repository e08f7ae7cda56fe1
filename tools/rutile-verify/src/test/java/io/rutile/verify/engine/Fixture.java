package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.bytes;
import static io.rutile.verify.engine.KeySpace.text;

import com.google.protobuf.Message;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyError;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;

/**
 * The state that the operations and checks of one history share: the store, its model and the
 * random source.
 */
final class Fixture implements AutoCloseable {
  private static final int VAR_INT_FLAG = 8;
  private static final int COMPACT_BYTES_FLAG = 2;
  static final int VALUE_COLUMN = 2;

  final Path directory;
  final APIVersion api;
  final SplittableRandom random;
  final StoreModel model = new StoreModel();
  final KeySpace txnKeys;
  final KeySpace rawKeys;
  final Context rawContext;
  StackUnderTest stack;
  private final int longValuePercent;
  private int serial;

  Fixture(Path directory, APIVersion api, SplittableRandom random) {
    this.directory = directory;
    this.api = api;
    this.random = random;
    txnKeys = KeySpace.ofTable(random);
    rawKeys = KeySpace.ofRawKeys(random);
    rawContext =
        CONTEXT.toBuilder().setApiVersion(api == APIVersion.V2 ? api : APIVersion.V1).build();
    longValuePercent = pick(List.of(2, 20, 60));
    stack = open();
  }

  private StackUnderTest open() {
    return new StackUnderTest(directory.resolve("db"), api, model, random);
  }

  /** Restarts the store with other options. */
  void reopen() {
    stack.close();
    stack = open();
  }

  boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** A random subset of the keys: usually all of them, sometimes with short or long gaps. */
  List<String> randomSubset(List<String> keys) {
    int gap = pick(List.of(1, 1, 1, 2, 6));
    List<String> subset = keys.stream().filter(key -> oneIn(gap)).toList();
    return subset.isEmpty() ? keys : subset;
  }

  /** The keys, occasionally shuffled. */
  List<String> maybeShuffle(List<String> keys) {
    List<String> copy = new ArrayList<>(keys);
    if (oneIn(5)) {
      Collections.shuffle(copy, random);
    }
    return copy;
  }

  int nextSerial() {
    return ++serial;
  }

  /** Returns a unique value, which is also a valid table row with one string column. */
  String newValue() {
    int padding = random.nextInt(100) < longValuePercent ? random.nextInt(240, 400) : 0;
    ByteWriter row = new ByteWriter();
    row.writeByte(VAR_INT_FLAG).writeSignedVarint(VALUE_COLUMN).writeByte(COMPACT_BYTES_FLAG);
    return text(
        row.writeCompactBytes(bytes("v" + nextSerial() + ".".repeat(padding) + ";")).toByteArray());
  }

  /** Waits for the response, which must have no error. */
  <R extends Message> R awaitSuccess(CompletionStage<R> request) {
    R response = stack.await(request);
    if (response.getAllFields().keySet().stream()
        .anyMatch(field -> field.getName().contains("error"))) {
      throw new AssertionError("unexpected error in " + response);
    }
    return response;
  }

  /** Formats an error for comparison with the model's prediction. */
  static String describe(KeyError error) {
    if (error.hasLocked()) {
      return text(error.getLocked().getKey()) + " locked";
    } else if (error.hasConflict()) {
      return text(error.getConflict().getKey()) + " conflict";
    } else if (error.hasAlreadyExist()) {
      return text(error.getAlreadyExist().getKey()) + " exists";
    } else if (error.hasAssertionFailed()) {
      return text(error.getAssertionFailed().getKey()) + " assertion";
    }
    return error.toString();
  }

  static List<String> describe(List<KeyError> errors) {
    return errors.stream().map(Fixture::describe).toList();
  }

  @Override
  public void close() {
    stack.close();
  }
}
