package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.importsstpb.SwitchMode;
import io.rutile.proto.metapb.Store;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Restores one backup. Meanwhile PD leaves the regions of the range where they are, and the stores
 * are in import mode; both end by themselves when the command dies. What is done is kept, so that a
 * second try goes on.
 */
public final class RestoreRun {
  private static final Duration RENEWAL = Duration.ofMinutes(2);
  private static final long CLOCKS_APART_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final Cluster cluster;
  private final StorageBackend storage;
  private final CipherInfo cipher;
  private final RestoreProgress progress;
  private final int concurrency;

  public RestoreRun(
      Cluster cluster,
      StorageBackend storage,
      CipherInfo cipher,
      RestoreProgress progress,
      int concurrency) {
    this.cluster = cluster;
    this.storage = storage;
    this.cipher = cipher;
    this.progress = progress;
    this.concurrency = concurrency;
  }

  public void run(BackupMeta meta, Collection<Part> parts) {
    Keys keys = new Keys(meta.getIsRawKv(), cluster.apiVersion());
    if (keys.raw() && keys.version() != meta.getApiVersion()) {
      throw new ToolException(
          "the backup has raw keys of API "
              + meta.getApiVersion()
              + ", the cluster is of "
              + keys.version());
    }
    if (!meta.getIsRawKv()) {
      awaitClock(meta.getEndVersion());
    }
    progress.begin();
    Set<ByteString> before = progress.done();
    List<Part> left = parts.stream().filter(part -> !before.contains(part.start())).toList();
    if (meta.getStartVersion() == 0) {
      new RegionCuts(cluster, keys).cut(left.stream().map(Part::start).toList());
    }
    try (Repeated _ =
            new Repeated(
                RENEWAL, () -> switchAll(SwitchMode.Import), () -> switchAll(SwitchMode.Normal));
        Repeated _ = keepStill(keys, parts);
        Progress bar = cluster.progress("restore", left.size())) {
      restore(left, keys, bar);
    }
  }

  /** Commits of the backup must not lie in the cluster's future: nobody would see them yet. */
  private void awaitClock(long last) {
    Clock clock = Clock.system();
    long deadline = clock.monotonicNanos() + CLOCKS_APART_NANOS;
    while (Long.compareUnsigned(PdClient.await(cluster.pd().tso()), last) <= 0) {
      if (clock.monotonicNanos() > deadline) {
        throw new ToolException(
            "the backup is of "
                + Instant.ofEpochMilli(TimeStamp.physicalMillis(last))
                + ", which the placement driver's clock has not reached: raise it by POST"
                + " /pd/api/v1/admin/reset-ts");
      }
      clock.awaitMonotonic(clock.monotonicNanos() + PAUSE_NANOS);
    }
  }

  private void switchAll(SwitchMode mode) {
    for (Store store : cluster.members()) {
      cluster.stores().switchMode(store.getId(), mode);
    }
  }

  /** A label that keeps schedulers from the range, for five minutes unless it is set again. */
  private Repeated keepStill(Keys keys, Collection<Part> parts) {
    String id = "rutile-restore-" + progress.id();
    byte[] start = parts.isEmpty() ? new byte[0] : parts.iterator().next().start().toByteArray();
    ByteString end = parts.stream().reduce((a, b) -> b).map(Part::end).orElse(ByteString.EMPTY);
    Map<String, Object> rule =
        Map.of(
            "id",
            id,
            "labels",
            List.of(Map.of("key", "schedule", "value", "deny", "ttl", "5m0s")),
            "rule_type",
            "key-range",
            "data",
            List.of(
                Map.of(
                    "start_key", HexFormat.of().formatHex(keys.inRegion(start)),
                    "end_key", HexFormat.of().formatHex(keys.inRegion(end.toByteArray())))));
    return new Repeated(
        RENEWAL,
        () -> cluster.postToPd("/pd/api/v1/config/region-label/rule", rule),
        () -> cluster.deleteAtPd("/pd/api/v1/config/region-label/rule/" + id));
  }

  /** The first part that fails ends the others, too; what they have done is kept. */
  private void restore(List<Part> parts, Keys keys, Progress bar) {
    AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    try (ExecutorService workers = Executors.newFixedThreadPool(concurrency)) {
      for (Part part : parts) {
        workers.execute(() -> {
          try {
            new PartRestore(cluster, keys, storage, cipher).run(part);
            progress.add(part);
            bar.step();
          } catch (RuntimeException e) {
            if (failure.compareAndSet(null, e)) {
              workers.shutdownNow();
            }
          }
        });
      }
    } catch (RejectedExecutionException e) {
      // A part has failed before all were handed out.
    } finally {
      progress.keep();
    }
    RuntimeException first = failure.get();
    if (first != null) {
      throw first;
    }
  }
}
