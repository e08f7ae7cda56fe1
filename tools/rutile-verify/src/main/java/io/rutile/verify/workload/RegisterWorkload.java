package io.rutile.verify.workload;

import io.rutile.client.Bytes;
import io.rutile.client.RawKv;
import io.rutile.client.RutileClientException;
import io.rutile.client.SwapResult;
import io.rutile.client.UndeterminedException;
import io.rutile.verify.check.LinearizabilityChecker;
import io.rutile.verify.check.LinearizabilityChecker.Verdict;
import io.rutile.verify.check.Operation;
import io.rutile.verify.check.RegisterModel;
import io.rutile.verify.check.RegisterModel.Call;
import io.rutile.verify.check.RegisterModel.Response;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * The register workload. Clients read, write and compare-and-swap raw keys in all regions, and the
 * history must be linearizable, which rules out lost writes and stale reads.
 */
public final class RegisterWorkload {
  private static final int KEYS = 16;
  private static final int CLIENTS = 6;

  /** Keeps histories short enough to be checked. */
  private static final long PAUSE_MILLIS = 4;

  private static final long MAX_STEPS = 20_000_000;

  /** A key is replaced by a fresh one after this many calls, which bounds the checker's search. */
  private static final int CALLS_PER_KEY = 2_000;

  /** An undetermined call counts as this many calls, because it doubles the search space. */
  private static final int UNDETERMINED_WEIGHT = 700;

  /**
   * The result of a run.
   *
   * @param unknown calls with an undetermined outcome
   * @param failedHistory the history of the key that is not linearizable
   */
  public record Result(
      int calls, int unknown, Verdict verdict, List<Operation<Call, Response>> failedHistory) {}

  private final Connections connections;
  private final String name;
  private final Clients clients;
  private final Map<String, Integer> callsByKey = new ConcurrentHashMap<>();
  private final ConcurrentLinkedQueue<Operation<Call, Response>> history =
      new ConcurrentLinkedQueue<>();

  /**
   * @param name a unique name, used in the workload's keys
   */
  public RegisterWorkload(Connections connections, String name) {
    this(connections, name, new Clients());
  }

  public RegisterWorkload(Connections connections, String name, Clients clients) {
    this.clients = clients;
    this.connections = connections;
    this.name = name;
  }

  public void start(long seed) {
    SplittableRandom seeds = new SplittableRandom(seed);
    for (int i = 0; i < CLIENTS; i++) {
      Client client = new Client(i, seeds.split());
      clients.start("register-" + i, client::step);
    }
  }

  public int callCount() {
    clients.check();
    return history.size();
  }

  /** Stops the clients, reads every key once more, and checks the history. */
  public Result end() {
    clients.end();
    Client last = new Client(CLIENTS, new SplittableRandom(0));
    for (String key : callsByKey.keySet()) {
      Call read = new Call.Get(key);
      long startNanos = System.nanoTime();
      Response response = Connections.withRetries(() -> last.execute(read));
      history.add(new Operation<>(CLIENTS, read, startNanos, response, System.nanoTime()));
    }
    List<Operation<Call, Response>> calls = List.copyOf(history);
    LinearizabilityChecker.Result<Call, Response> result =
        new LinearizabilityChecker<>(new RegisterModel(), MAX_STEPS).check(calls);
    int unknown = (int) calls.stream().filter(Operation::isOpen).count();
    return new Result(calls.size(), unknown, result.verdict(), result.failedPartition());
  }

  private final class Client {
    private final int id;
    private final SplittableRandom random;
    private int valueCount;

    Client(int id, SplittableRandom random) {
      this.id = id;
      this.random = random;
    }

    void step() throws InterruptedException {
      String key = nextKey();
      int roll = random.nextInt(100);
      if (roll < 45) {
        call(new Call.Get(key));
      } else if (roll < 80) {
        call(new Call.Put(key, nextValue()));
      } else if (roll < 85) {
        call(new Call.Delete(key));
      } else {
        Optional<String> current = call(new Call.Get(key));
        call(new Call.CompareAndSwap(key, current, nextValue()));
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }

    private String nextKey() {
      for (int number = random.nextInt(KEYS); ; number += KEYS) {
        String key = Keys.text(Keys.key(name, number));
        if (callsByKey.merge(key, 1, Integer::sum) <= CALLS_PER_KEY) {
          return key;
        }
      }
    }

    private String nextValue() {
      return id + "." + valueCount++;
    }

    /** Makes and records one call. Returns the value read, if any. */
    Optional<String> call(Call call) {
      long startNanos = System.nanoTime();
      try {
        Response response = execute(call);
        history.add(new Operation<>(id, call, startNanos, response, System.nanoTime()));
        return response.value();
      } catch (RutileClientException e) {
        boolean isWrite = !(call instanceof Call.Get);
        if (e instanceof UndeterminedException && isWrite) {
          history.add(new Operation<>(id, call, startNanos, Response.DONE, Operation.OPEN));
          callsByKey.merge(call.key(), UNDETERMINED_WEIGHT, Integer::sum);
        } else if (!Clients.isTolerable(e)) {
          throw e;
        }
        return Optional.empty();
      }
    }

    private Response execute(Call call) {
      RawKv raw = connections.raw().atomic();
      Bytes key = Bytes.of(call.key());
      return switch (call) {
        case Call.Get get -> Response.read(raw.get(key).map(Bytes::toUtf8));
        case Call.Put put -> {
          raw.put(key, Bytes.of(put.value()));
          yield Response.DONE;
        }
        case Call.Delete delete -> {
          raw.delete(key);
          yield Response.DONE;
        }
        case Call.CompareAndSwap swap -> {
          SwapResult result =
              raw.compareAndSwap(key, swap.expected().map(Bytes::of), Bytes.of(swap.value()));
          yield Response.swap(result.swapped(), result.previous().map(Bytes::toUtf8));
        }
      };
    }
  }
}
