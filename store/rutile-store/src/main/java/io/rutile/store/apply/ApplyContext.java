package io.rutile.store.apply;

import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionImage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state that an apply worker accumulates between two engine writes. Owned by: its apply worker.
 *
 * <p>Readers rely on the order of the steps in {@link #flush}: write to the engine, publish the
 * applied index, notify observers, then complete the proposals.
 */
final class ApplyContext {
  private record Completion(PendingWrite write, @Nullable RegionErrorException error) {}

  private final ApplyServices services;
  private final WriteBatch batch;
  private final EntryReader reader = new EntryReader();
  private final List<AppliedRegion> touched = new ArrayList<>();
  private final List<Completion> completions = new ArrayList<>();
  private final List<AppliedBatch> observed = new ArrayList<>();
  private final List<Runnable> afterWrite = new ArrayList<>();
  private final List<SSTMeta> ingested = new ArrayList<>();
  private final int lane;
  private boolean regionChanged;
  private long puts;

  ApplyContext(ApplyServices services, int lane) {
    this.lane = lane;
    this.services = services;
    this.batch = services.engine().newWriteBatch();
  }

  /** Counts a put, and returns the previous count. */
  long countPut() {
    return puts++;
  }

  ApplyServices services() {
    return services;
  }

  KvEngine engine() {
    return services.engine();
  }

  RegionDirectory directory() {
    return services.directory();
  }

  WriteBatch batch() {
    return batch;
  }

  EntryReader reader() {
    return reader;
  }

  boolean hasObservers() {
    return !services.observers().isEmpty();
  }

  void observe(AppliedBatch applied) {
    observed.add(applied);
  }

  void touch(AppliedRegion region) {
    touched.add(region);
  }

  void completeLater(PendingWrite write, @Nullable RegionErrorException error) {
    completions.add(new Completion(write, error));
  }

  /** Runs the task on the worker once the current batch is written, even if the batch is empty. */
  void afterWrite(Runnable task) {
    afterWrite.add(task);
  }

  /**
   * Syncs the next write, so that the ingest is not replayed after a crash, and then deletes its
   * files. That precedes publishing the applied index: a retry that waits for it would otherwise
   * find the files and propose them again, and no replica could apply that entry.
   */
  void releaseAfterSync(List<SSTMeta> files) {
    ingested.addAll(files);
  }

  /**
   * Records a change to a region's metadata. A split or merge moves keys to another worker, so the
   * next write goes to the engine's shared write lane (see {@link WriteBatch#setLane}), which
   * orders it with the other workers' writes.
   */
  void onRegionChanged() {
    regionChanged = true;
  }

  RegionErrorException epochNotMatch(RegionImage image) {
    return RegionErrors.epochNotMatch(
        "at apply, current " + image,
        services.directory().currentRegions(image, services.rightDerive()));
  }

  /** Writes and publishes the batch, and sends the results to the peers' loops. */
  void flush() {
    if (touched.isEmpty() && batch.count() == 0 && afterWrite.isEmpty()) {
      publish(0);
      return;
    }
    long started = services.clock().monotonicNanos();
    for (AppliedRegion region : touched) {
      region.putApplyState(batch);
    }
    if (!observed.isEmpty()) {
      services.observers().forEach(observer -> observer.beforeApplied(observed));
    }
    batch.setLane(regionChanged ? WriteBatch.SHARED_LANE : lane);
    services.engine().write(batch, !ingested.isEmpty());
    regionChanged = false;
    batch.clear();
    if (!ingested.isEmpty()) {
      services.imports().release(List.copyOf(ingested));
      ingested.clear();
    }
    for (AppliedRegion region : touched) {
      region.publish();
    }
    long writeNanos = services.clock().monotonicNanos() - started;
    services.metrics().recordApplyLog(writeNanos);
    publish(writeNanos);
  }

  private void publish(long writeNanos) {
    if (!observed.isEmpty()) {
      List<AppliedBatch> batches = List.copyOf(observed);
      observed.clear();
      services.observers().forEach(observer -> observer.onApplied(batches));
    }
    for (AppliedRegion region : touched) {
      region.handle().publishObserved();
      ApplyResult result = region.takeResult();
      if (result != null) {
        services.results().accept(region.handle(), result);
      }
    }
    touched.clear();
    services.resultsFlush().run();
    for (Completion completion : completions) {
      if (completion.error() == null) {
        completion.write().succeed(writeNanos);
      } else {
        completion.write().fail(completion.error());
      }
    }
    completions.clear();
    if (!afterWrite.isEmpty()) {
      List<Runnable> tasks = List.copyOf(afterWrite);
      afterWrite.clear();
      tasks.forEach(Runnable::run);
    }
  }

  void close() {
    batch.close();
  }
}
