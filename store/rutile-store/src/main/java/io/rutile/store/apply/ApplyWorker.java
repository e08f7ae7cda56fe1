package io.rutile.store.apply;

import io.rutile.base.flight.FlightEvents;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.store.agent.Agent;
import io.rutile.store.agent.Mailbox;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.Long2ObjectHashMap;

/**
 * Applies the committed entries of its regions, batching many regions into one engine write. Each
 * region is pinned to a worker by its ID.
 *
 * <p>Snapshot installation and SST ingestion wait for the engine, so they run on another thread.
 * Meanwhile, only that region's commands wait.
 *
 * <p>Owned by: the thread that runs this agent; store loops reach it through {@link #mailbox()}.
 */
public final class ApplyWorker implements Agent {
  /** A batch of this size is written even if more entries are waiting. */
  private static final long MAX_BATCH_BYTES = 1 << 20;

  private final String name;
  private final Mailbox<ApplyCommand> mailbox = new Mailbox<>(ApplyCommand::bytes);
  private final ApplyContext context;
  private final Long2ObjectHashMap<AppliedRegion> regions = new Long2ObjectHashMap<>();

  /** The deferred commands of regions whose data another thread is changing. */
  private final Long2ObjectHashMap<List<ApplyCommand>> deferredCommands =
      new Long2ObjectHashMap<>();

  public ApplyWorker(int index, ApplyServices services) {
    this.name = "apply-" + index;
    this.context = new ApplyContext(services, 1 + index % WriteBatch.MAX_LANES);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Mailbox<ApplyCommand> mailbox() {
    return mailbox;
  }

  @Override
  public boolean runOnce() {
    boolean worked = false;
    ApplyServices services = context.services();
    ApplyCommand command = mailbox.poll();
    long startNanos = command == null ? 0 : services.clock().monotonicNanos();
    FlightEvents.Apply event = new FlightEvents.Apply();
    event.begin();
    if (command instanceof ApplyCommand.Commit first) {
      services.metrics().recordApplyWait(startNanos - first.committedNanos());
    }
    while (command != null) {
      worked = true;
      dispatch(command);
      command = context.batch().sizeBytes() < MAX_BATCH_BYTES ? mailbox.poll() : null;
    }
    if (worked) {
      context.flush();
      services.metrics().recordApplyIteration(services.clock().monotonicNanos() - startNanos);
      event.commit();
    }
    return worked;
  }

  private void dispatch(ApplyCommand command) {
    List<ApplyCommand> waiting = deferredCommands.get(command.regionId());
    boolean isCompletion =
        command instanceof ApplyCommand.Replaced || command instanceof ApplyCommand.Ingested;
    if (waiting != null && !isCompletion) {
      waiting.add(command);
    } else {
      handle(command);
      maybeStartIngest(command.regionId());
    }
  }

  private void handle(ApplyCommand command) {
    switch (command) {
      case ApplyCommand.Register register ->
          regions.put(register.regionId(), new AppliedRegion(register, context));
      case ApplyCommand.Commit commit -> {
        AppliedRegion region = regions.get(commit.regionId());
        if (region == null) {
          throw new IllegalStateException(
              "received committed entries for region "
                  + commit.regionId()
                  + ", which is not registered");
        }
        region.apply(commit);
      }
      case ApplyCommand.Probe probe -> context.afterWrite(probe.done());
      case ApplyCommand.SourceReady ready -> onSourceReady(ready);
      case ApplyCommand.SourceLost lost -> {
        AppliedRegion region = regions.get(lost.regionId());
        if (region != null && region.isWaitingForSource(lost.sourceId())) {
          context.services().listener().dataMissing(lost.regionId());
        }
      }
      case ApplyCommand.Remove remove -> {
        context.flush();
        AppliedRegion region = regions.get(remove.regionId());
        if (region != null && region.image().self().getId() == remove.peerId()) {
          region.failPendingWrites();
          regions.remove(remove.regionId());
        }
        remove.done().run();
      }
      case ApplyCommand.Replace replace -> {
        context.flush();
        AppliedRegion region = regions.remove(replace.regionId());
        if (region != null) {
          region.failPendingWrites();
        }
        deferredCommands.put(replace.regionId(), new ArrayList<>());
        context
            .services()
            .install()
            .accept(() -> {
              replace.task().run();
              mailbox.offer(new ApplyCommand.Replaced(replace.regionId()));
            });
      }
      case ApplyCommand.Replaced replaced -> resume(replaced.regionId());
      case ApplyCommand.Ingested ingested -> {
        AppliedRegion region = regions.get(ingested.regionId());
        if (region != null) {
          region.onIngested(ingested.done());
        }
        resume(ingested.regionId());
      }
    }
  }

  private void resume(long regionId) {
    List<ApplyCommand> deferred = deferredCommands.remove(regionId);
    maybeStartIngest(regionId);
    if (deferred != null) {
      deferred.forEach(this::dispatch);
    }
  }

  /** Starts ingesting the SSTs that the region is waiting for, if any. */
  private void maybeStartIngest(long regionId) {
    AppliedRegion region = regions.get(regionId);
    List<SSTMeta> files = region == null ? List.of() : region.pendingIngestFiles();
    if (files.isEmpty() || deferredCommands.containsKey(regionId)) {
      return;
    }
    context.flush();
    deferredCommands.put(regionId, new ArrayList<>());
    ApplyServices services = context.services();
    services
        .install()
        .accept(() -> {
          boolean done = services.imports().ingest(services.engine(), files);
          mailbox.offer(new ApplyCommand.Ingested(regionId, done));
        });
  }

  private void onSourceReady(ApplyCommand.SourceReady ready) {
    long sourceId = ready.source().getRegion().getId();
    AppliedRegion region = regions.get(ready.regionId());
    if (region != null && region.isWaitingForSource(sourceId)) {
      region.finishMerge(ready.source());
    } else {
      context.services().listener().unfreeze(sourceId);
    }
  }

  @Override
  public void close() {
    context.close();
  }
}
