package io.rutile.engine.api;

/** The batch of a {@link ForwardingEngine} that watches what is written. */
public abstract class ForwardingBatch implements WriteBatch {
  private final WriteBatch batch;

  protected ForwardingBatch(WriteBatch batch) {
    this.batch = batch;
  }

  /** The batch for the engine below. */
  public final WriteBatch batch() {
    return batch;
  }

  /** The batch as this engine's own type; a batch of another engine is refused. */
  public static <B extends ForwardingBatch> B as(Class<B> type, WriteBatch batch) {
    if (!type.isInstance(batch)) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "write batch belongs to another engine");
    }
    return type.cast(batch);
  }

  @Override
  public void put(Cf cf, byte[] key, byte[] value) {
    batch.put(cf, key, value);
  }

  @Override
  public void delete(Cf cf, byte[] key) {
    batch.delete(cf, key);
  }

  @Override
  public void deleteRange(Cf cf, byte[] start, byte[] end) {
    batch.deleteRange(cf, start, end);
  }

  @Override
  public int count() {
    return batch.count();
  }

  @Override
  public long sizeBytes() {
    return batch.sizeBytes();
  }

  @Override
  public void setSavePoint() {
    batch.setSavePoint();
  }

  @Override
  public void rollbackToSavePoint() {
    batch.rollbackToSavePoint();
  }

  @Override
  public void popSavePoint() {
    batch.popSavePoint();
  }

  @Override
  public void clear() {
    batch.clear();
  }

  @Override
  public void close() {
    batch.close();
  }
}
