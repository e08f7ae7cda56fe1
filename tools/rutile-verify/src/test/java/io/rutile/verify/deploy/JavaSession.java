package io.rutile.verify.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.Rutile;
import io.rutile.client.RutileClientException;
import io.rutile.client.Transaction;
import io.rutile.client.UndeterminedException;
import io.rutile.verify.client.JavaClients;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.tikv.common.BytePairWrapper;
import org.tikv.common.ByteWrapper;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiSession;
import org.tikv.common.util.BackOffer;
import org.tikv.common.util.ConcreteBackOffer;
import org.tikv.raw.RawKVClient;
import org.tikv.shade.com.google.protobuf.ByteString;
import org.tikv.txn.KVClient;
import org.tikv.txn.TwoPhaseCommitter;

/** The program behind a {@link ClientSession}: {@code rutile|tikv PD_ADDRESS}. */
abstract class JavaSession {
  abstract void put(String key, String value);

  abstract String get(String key);

  /** Replaces the values of both keys in one transaction. */
  abstract void update(String first, String second, UnaryOperator<String> change) throws Exception;

  public static void main(String[] arguments) throws IOException {
    JavaSession client =
        arguments[0].equals("rutile")
            ? new RutileSession(arguments[1])
            : new TikvSession(arguments[1]);
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      System.out.println("> " + client.run(line.split(" ", -1)));
    }
    System.exit(0);
  }

  private String run(String[] words) {
    StringBuilder reads = new StringBuilder();
    try {
      switch (words[0]) {
        case "put" -> put(words[1], words[2]);
        case "get" -> reads.append(' ').append(get(words[1]));
        default ->
            update(
                words[2],
                words[3],
                list -> {
                  reads.append(' ').append(list);
                  return list + words[1] + ",";
                });
      }
      return "ok" + reads;
    } catch (Exception e) {
      e.printStackTrace();
      // TiKV's client does not say whether a failure is definite.
      boolean definite =
          e instanceof RutileClientException && !(e instanceof UndeterminedException);
      return (definite ? "failed" : "unknown") + reads;
    }
  }

  private static final class RutileSession extends JavaSession {
    private final Rutile db;

    RutileSession(String pd) {
      db = Rutile.connect(pd, ClientOptions.DEFAULT.withConnectTimeout(Duration.ofMinutes(1)));
    }

    @Override
    void put(String key, String value) {
      db.raw().atomic().put(Bytes.of(key), Bytes.of(value));
    }

    @Override
    String get(String key) {
      return db.raw().get(Bytes.of(key)).map(Bytes::toUtf8).orElse("");
    }

    @Override
    void update(String first, String second, UnaryOperator<String> change) {
      try (Transaction txn = db.begin()) {
        for (Bytes key : List.of(Bytes.of(first), Bytes.of(second))) {
          txn.put(key, Bytes.of(change.apply(txn.get(key).map(Bytes::toUtf8).orElse(""))));
        }
        txn.commit();
      }
    }
  }

  private static final class TikvSession extends JavaSession {
    private static final int TIMEOUT_MILLIS = 20_000;
    private static final int LOCK_TTL_MILLIS = 3_000;
    private final RawKVClient raw;
    private final TiSession txns;
    private final KVClient reader;

    TikvSession(String pd) {
      raw = connect(TiConfiguration.createRawDefault(pd)).createRawClient();
      txns = connect(TiConfiguration.createDefault(pd));
      reader = txns.createKVClient();
    }

    private static TiSession connect(TiConfiguration configuration) {
      configuration.setWarmUpEnable(false);
      JavaClients.withLongTimeouts(configuration).setTimeout(TIMEOUT_MILLIS);
      return TiSession.create(configuration);
    }

    @Override
    void put(String key, String value) {
      raw.put(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value));
    }

    @Override
    String get(String key) {
      return raw.get(ByteString.copyFromUtf8(key)).map(ByteString::toStringUtf8).orElse("");
    }

    @Override
    void update(String first, String second, UnaryOperator<String> change) throws Exception {
      long start = txns.getTimestamp().getVersion();
      List<BytePairWrapper> writes = new ArrayList<>();
      for (String key : List.of(first, second)) {
        String value = change.apply(reader.get(ByteString.copyFromUtf8(key), start).toStringUtf8());
        writes.add(new BytePairWrapper(key.getBytes(UTF_8), value.getBytes(UTF_8)));
      }
      byte[] primary = first.getBytes(UTF_8);
      try (TwoPhaseCommitter committer = new TwoPhaseCommitter(txns, start, LOCK_TTL_MILLIS)) {
        BackOffer backoff = ConcreteBackOffer.newCustomBackOff(TIMEOUT_MILLIS);
        committer.prewritePrimaryKey(backoff, primary, writes.getFirst().getValue());
        committer.prewriteSecondaryKeys(primary, writes.listIterator(1), TIMEOUT_MILLIS);
        long commit = txns.getTimestamp().getVersion();
        committer.commitPrimaryKey(backoff, primary, commit);
        committer.commitSecondaryKeys(
            List.of(new ByteWrapper(second.getBytes(UTF_8))).iterator(), commit, TIMEOUT_MILLIS);
      }
    }
  }
}
