package io.rutile.verify.calls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.Message;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.tikvpb.TikvpbProto;
import io.rutile.txn.deadlock.DeadlockTransport;
import io.rutile.txn.read.Encoded;
import io.rutile.txn.storage.RawKv;
import io.rutile.txn.storage.StorageOptions;
import io.rutile.txn.storage.TxnKv;
import io.rutile.txn.storage.TxnStorage;
import io.rutile.txn.testing.QueuePool;
import io.rutile.txn.testing.SingleEngineKv;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/**
 * Replays random call sequences that were recorded against TiKV (its development version of August
 * 2026, API V1), and requires the same response to every call. They cover the unusual orders that
 * retries, delayed messages and crashed clients can cause.
 *
 * <p>Each line of a file is one sequence: a list of {@code [method, arguments, response]} or {@code
 * [method, arguments, context, response]}, encoded as in {@link CallCodec}. {@code
 * -Drutile.calls=FILE} replays another file.
 */
class RecordedCallsTest {
  private static final long START_MILLIS = 1_800_000_000_000L;

  /** Calls use timestamps up to 20 ms after the start of their sequence. */
  private static final long SEQUENCE_INTERVAL_MILLIS = 25;

  private static final int MAX_KINDS_SHOWN = 30;
  private static final JsonMapper JSON = new JsonMapper();
  private static final ServiceDescriptor SERVICE =
      TikvpbProto.getDescriptor().findServiceByName("Tikv");

  private final ManualTimers clock = new ManualTimers(START_MILLIS);
  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final TxnStorage storage =
      TxnStorage.start(
          new StorageOptions(
              StorageOptions.Settings.defaults(APIVersion.V1, 1),
              new SingleEngineKv(engine),
              engine,
              count ->
                  CompletableFuture.completedFuture(
                      TimeStamp.compose(clock.wallMillis() + SEQUENCE_INTERVAL_MILLIS, 0)),
              DeadlockTransport.NONE,
              clock,
              clock,
              (name, threads, maxTasksPerThread) -> new QueuePool(),
              new MetricRegistry()));

  /** The storage's methods, by the full name of their request type. */
  private final Map<String, Call> calls = new HashMap<>();

  /** The differences, grouped by method and differing fields. */
  private final Map<String, List<String>> differences = new TreeMap<>();

  private record Call(Object target, Method method, Message request) {
    Message invoke(Message message) throws ReflectiveOperationException {
      CompletableFuture<?> future =
          ((CompletionStage<?>) method.invoke(target, message)).toCompletableFuture();
      assertThat(future).as("%s", message).isDone();
      Object response = future.join();
      return (Message) (response instanceof Encoded<?> encoded ? encoded.decode() : response);
    }
  }

  @Test
  void everyResponseMatchesTikv() throws Exception {
    addCalls(RawKv.class, storage.raw());
    addCalls(TxnKv.class, storage.txn());
    List<String> sequences = sequences();
    int matched = 0;
    for (int i = 0; i < sequences.size(); i++) {
      clock.advanceNanos(TimeUnit.MILLISECONDS.toNanos(SEQUENCE_INTERVAL_MILLIS));
      CallCodec codec =
          new CallCodec(
              TimeStamp.compose(clock.wallMillis(), 0),
              ByteString.copyFrom("%06d_".formatted(i), UTF_8));
      if (replay(i, JSON.readValue(sequences.get(i), List.class), codec)) {
        matched++;
      }
    }
    storage.close();
    String result = "%d of %d sequences".formatted(matched, sequences.size());
    System.out.println(result);
    assertThat(matched).as("%s%n%s", result, summary()).isEqualTo(sequences.size());
  }

  private static List<String> sequences() throws IOException {
    String file = System.getProperty("rutile.calls", "");
    if (!file.isEmpty()) {
      return Files.readAllLines(Path.of(file));
    }
    try (InputStream in = RecordedCallsTest.class.getResourceAsStream("/calls/sample.jsonl")) {
      return new String(in.readAllBytes(), UTF_8).lines().toList();
    }
  }

  private void addCalls(Class<?> type, Object target) throws ReflectiveOperationException {
    for (Method method : type.getMethods()) {
      Class<?>[] parameters = method.getParameterTypes();
      if (parameters.length == 1 && Message.class.isAssignableFrom(parameters[0])) {
        Message request = (Message) parameters[0].getMethod("getDefaultInstance").invoke(null);
        calls.put(request.getDescriptorForType().getFullName(), new Call(target, method, request));
      }
    }
  }

  /** Replays a sequence, stopping at the first difference that could affect later calls. */
  private boolean replay(int line, List<?> sequence, CallCodec codec) throws Exception {
    boolean matched = true;
    for (int i = 0; i < sequence.size(); i++) {
      List<?> recorded = (List<?>) sequence.get(i);
      String method = (String) recorded.getFirst();
      Descriptor type = SERVICE.findMethodByName(method).getInputType();
      Call call = calls.get(type.getFullName());
      Message.Builder request = call.request().newBuilderForType();
      codec.read((Map<?, ?>) recorded.get(1), request);
      if (recorded.size() == 4) {
        codec.read(
            (Map<?, ?>) recorded.get(2), request.getFieldBuilder(type.findFieldByName("context")));
      }
      Object expected = CallCodec.normalize(recorded.getLast());
      Object actual = CallCodec.normalize(codec.write(call.invoke(request.build())));
      if (!actual.equals(expected)) {
        matched = false;
        recordDifference(method, line, i, recorded, (Map<?, ?>) expected, (Map<?, ?>) actual);
        if (!method.matches("KvGet|KvBatchGet|KvScan|KvScanLock|MvccGetByKey")) {
          break;
        }
      }
    }
    return matched;
  }

  private void recordDifference(
      String method, int line, int call, List<?> recorded, Map<?, ?> expected, Map<?, ?> actual) {
    List<Object> fields = new ArrayList<>();
    expected.forEach((name, value) -> {
      if (!value.equals(actual.get(name))) {
        fields.add(name);
      }
    });
    actual.keySet().stream().filter(name -> !expected.containsKey(name)).forEach(fields::add);
    differences
        .computeIfAbsent(method + " " + fields, kind -> new ArrayList<>())
        .add(
            "line %d, call %d: %s%n  TiKV %s%n  here %s"
                .formatted(
                    line + 1,
                    call + 1,
                    recorded.subList(0, recorded.size() - 1),
                    expected,
                    actual));
  }

  private String summary() {
    StringBuilder text = new StringBuilder();
    differences.entrySet().stream()
        .sorted((a, b) -> b.getValue().size() - a.getValue().size())
        .limit(MAX_KINDS_SHOWN)
        .forEach(kind ->
            text.append(
                "%d times %s, first %s%n"
                    .formatted(kind.getValue().size(), kind.getKey(), kind.getValue().getFirst())));
    return text.toString();
  }
}
