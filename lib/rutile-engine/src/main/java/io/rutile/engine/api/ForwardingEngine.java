package io.rutile.engine.api;

import io.rutile.base.bytes.KeyRange;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An engine that delegates to another one, which it owns. Subclasses override what they change. */
public abstract class ForwardingEngine extends ForwardingReader implements KvEngine {
  private final KvEngine engine;

  protected ForwardingEngine(KvEngine engine) {
    super(engine);
    this.engine = engine;
  }

  @Override
  public EngineSnapshot snapshot() {
    return engine.snapshot();
  }

  @Override
  public @Nullable CachedRows cachedRows() {
    return engine.cachedRows();
  }

  @Override
  public long changeCount() {
    return engine.changeCount();
  }

  @Override
  public WriteBatch newWriteBatch() {
    return engine.newWriteBatch();
  }

  @Override
  public void write(WriteBatch batch, boolean sync) {
    engine.write(batch, sync);
  }

  @Override
  public void sync() {
    engine.sync();
  }

  @Override
  public void flush() {
    engine.flush();
  }

  @Override
  public void compactRange(Cf cf, byte[] start, byte[] end, boolean bottommost) {
    engine.compactRange(cf, start, end, bottommost);
  }

  @Override
  public void deleteFilesInRange(Cf cf, byte[] start, byte[] end) {
    engine.deleteFilesInRange(cf, start, end);
  }

  @Override
  public SstWriter newSstWriter(Cf cf, Path file, SstCompression compression) {
    return engine.newSstWriter(cf, file, compression);
  }

  @Override
  public SstReader openSst(Path file) {
    return engine.openSst(file);
  }

  @Override
  public DataFiles files() {
    return engine.files();
  }

  @Override
  public void ingest(Cf cf, KeyRange range, List<Path> files, boolean move) {
    engine.ingest(cf, range, files, move);
  }

  @Override
  public Optional<SparseRange> findDeletedSpace() {
    return engine.findDeletedSpace();
  }

  @Override
  public void paceCompactions(long bytesPerSecond) {
    engine.paceCompactions(bytesPerSecond);
  }

  @Override
  public CompactionCost compactionCost(Cf cf, byte[] start, byte[] end) {
    return engine.compactionCost(cf, start, end);
  }

  @Override
  public void runWithIngestBlocked(Runnable work) {
    engine.runWithIngestBlocked(work);
  }

  @Override
  public long approximateSize(Cf cf, byte[] start, byte[] end) {
    return engine.approximateSize(cf, start, end);
  }

  @Override
  public long approximateKeys(Cf cf, byte[] start, byte[] end) {
    return engine.approximateKeys(cf, start, end);
  }

  @Override
  public EngineStatistics statistics() {
    return engine.statistics();
  }

  @Override
  public EngineStatistics basicStatistics() {
    return engine.basicStatistics();
  }

  @Override
  public FileIntegrity integrity() {
    return engine.integrity();
  }

  @Override
  public ReadCounters readCounters() {
    return engine.readCounters();
  }

  @Override
  public void maintain() {
    engine.maintain();
  }

  @Override
  public boolean isLevel0Backlogged() {
    return engine.isLevel0Backlogged();
  }

  @Override
  public EngineDiskUsage diskUsage() {
    return engine.diskUsage();
  }

  @Override
  public void close() {
    engine.close();
  }
}
