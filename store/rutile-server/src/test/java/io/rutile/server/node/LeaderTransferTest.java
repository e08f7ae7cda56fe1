package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client that retries sees a leader transfer as a short delay, never as an error. */
class LeaderTransferTest {
  private static final byte[] KEY = "k".getBytes(StandardCharsets.UTF_8);
  private static final int TRANSFERS = 7;

  /**
   * Below the election timeout of one to two seconds, so a lower median shows that transfers do not
   * wait for an election timeout. The goal is 200 ms, but busy machines are slow.
   */
  private static final Duration MAX_MEDIAN_OUTAGE = Duration.ofMillis(900);

  @TempDir Path directory;

  /** Puts one key repeatedly, following NotLeader hints. */
  private static final class Writer implements Runnable {
    private final StoreGroup stores;
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final AtomicLong longestNanos = new AtomicLong();
    private final AtomicLong puts = new AtomicLong();
    private long leader;

    Writer(StoreGroup stores) {
      this.stores = stores;
      this.leader = stores.leaderStore(KEY);
    }

    @Override
    public void run() {
      long last = System.nanoTime();
      while (!stopped.get()) {
        if (put()) {
          long now = System.nanoTime();
          longestNanos.accumulateAndGet(now - last, Math::max);
          last = now;
          puts.incrementAndGet();
        }
      }
    }

    private boolean put() {
      RawPutResponse response =
          stores
              .tikv(leader)
              .rawPut(
                  RawPutRequest.newBuilder()
                      .setContext(stores.context(KEY, leader))
                      .setKey(ByteString.copyFrom(KEY))
                      .setValue(ByteString.copyFromUtf8("value"))
                      .build());
      if (!response.hasRegionError()) {
        return true;
      }
      Error error = response.getRegionError();
      long hinted = error.getNotLeader().getLeader().getStoreId();
      if (hinted != 0) {
        leader = hinted;
      } else {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2)); // back off, as a client would
      }
      return false;
    }
  }

  @Test
  @Timeout(120)
  void writesResumeQuicklyAfterATransfer() throws Exception {
    try (StoreGroup stores = new StoreGroup(directory, 3, Map.of())) {
      Writer writer = new Writer(stores);
      Thread thread = Thread.ofPlatform().start(writer);
      long[] outages = new long[TRANSFERS];
      for (int i = 0; i < TRANSFERS; i++) {
        writer.longestNanos.set(0);
        long before = writer.puts.get();
        stores.transferLeader(KEY, stores.followerStore(KEY));
        while (writer.puts.get() < before + 100) {
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        outages[i] = writer.longestNanos.get();
      }
      writer.stopped.set(true);
      thread.join();
      Arrays.sort(outages);
      System.out.printf(
          "RESULT LeaderTransfer transfers=%d outageMedianMs=%.1f outageMaxMs=%.1f%n",
          TRANSFERS, outages[TRANSFERS / 2] / 1e6, outages[TRANSFERS - 1] / 1e6);
      assertThat(Duration.ofNanos(outages[TRANSFERS / 2])).isLessThan(MAX_MEDIAN_OUTAGE);
    }
  }
}
