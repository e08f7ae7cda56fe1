package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.verify.client.JavaClients;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiSession;
import org.tikv.common.exception.TiKVException;
import org.tikv.kvproto.Kvrpcpb.KvPair;
import org.tikv.raw.RawKVClient;
import org.tikv.shade.com.google.protobuf.ByteString;

/**
 * Kills a real server under load from TiKV's Java client. Every acknowledged write must survive,
 * and timestamps must keep increasing.
 */
class CrashTest {
  private static final int WRITERS = 4;

  @TempDir Path directory;

  private final Map<ByteString, ByteString> acknowledged = new ConcurrentHashMap<>();
  private long lastTimestamp;

  @Test
  void acknowledgedWritesSurviveAKill() {
    long seed = FirstSeed.get();
    Random random = new Random(seed);
    try (Playground playground = Playground.start(directory, 1)) {
      writeThroughAKill(playground, 200 + random.nextInt(800));
      verify(playground, "seed " + seed);
    }
  }

  /** The client retries a write that the kill interrupts until the server is back. */
  private void writeThroughAKill(Playground playground, int minWrites) {
    int target = acknowledged.size() + minWrites;
    AtomicBoolean stopped = new AtomicBoolean();
    List<Thread> writers = new ArrayList<>();
    try (Session session = new Session(playground)) {
      recordTimestamp(session.timestamp());
      for (int w = 0; w < WRITERS; w++) {
        String prefix = "writer" + w + "/";
        writers.add(Thread.ofPlatform().start(() -> write(session, prefix, stopped)));
      }
      Awaitility.await()
          .atMost(60, TimeUnit.SECONDS)
          .pollInterval(5, TimeUnit.MILLISECONDS)
          .until(() -> acknowledged.size() >= target);
      recordTimestamp(session.timestamp());
      stopped.set(true);
      playground.process().kill();
      playground.restart();
      for (Thread writer : writers) {
        join(writer);
      }
    }
  }

  private void write(Session session, String prefix, AtomicBoolean stopped) {
    for (int i = 0; !stopped.get(); i++) {
      ByteString key = ByteString.copyFromUtf8(prefix + i);
      ByteString value = ByteString.copyFromUtf8("value of " + prefix + i);
      try {
        session.raw.put(key, value);
        acknowledged.put(key, value);
      } catch (TiKVException e) {
        // The server is down or the machine is busy. The write may or may not have been applied.
      }
    }
  }

  private void verify(Playground playground, String description) {
    try (Session session = new Session(playground)) {
      recordTimestamp(session.timestamp());
    }
    assertThat(lostKeys(playground)).as(description).isEmpty();
  }

  private List<ByteString> lostKeys(Playground playground) {
    List<ByteString> lost = new ArrayList<>();
    try (Session session = new Session(playground)) {
      List<ByteString> keys = new ArrayList<>(acknowledged.keySet());
      for (int from = 0; from < keys.size(); from += 1000) {
        List<ByteString> batch =
            new ArrayList<>(keys.subList(from, Math.min(keys.size(), from + 1000)));
        Map<ByteString, ByteString> found = new ConcurrentHashMap<>();
        for (KvPair pair : session.raw.batchGet(batch)) {
          found.put(pair.getKey(), pair.getValue());
        }
        for (ByteString key : batch) {
          if (!acknowledged.get(key).equals(found.get(key))) {
            lost.add(key);
          }
        }
      }
    }
    return lost;
  }

  private void recordTimestamp(long timestamp) {
    assertThat(timestamp).as("timestamps over restarts").isGreaterThan(lastTimestamp);
    lastTimestamp = timestamp;
  }

  private static void join(Thread writer) {
    try {
      writer.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** The client's objects, closed together. */
  private static final class Session implements AutoCloseable {
    final TiSession session;
    final RawKVClient raw;

    Session(Playground playground) {
      TiConfiguration configuration =
          JavaClients.withFailoverTimeouts(
              TiConfiguration.createRawDefault(playground.pdEndpoint()));
      session = TiSession.create(configuration);
      raw = session.createRawClient();
    }

    long timestamp() {
      return session.getTimestamp().getVersion();
    }

    @Override
    public void close() {
      raw.close();
      try {
        session.close();
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
