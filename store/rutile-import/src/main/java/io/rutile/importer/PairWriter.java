package io.rutile.importer;

import io.rutile.proto.importsstpb.SSTMeta;
import java.util.List;

/**
 * Writes the batches of one stream into SST files. Closing it deletes every file that {@link
 * #finish} has not returned. Owned by one thread at a time.
 *
 * @param <B> the type of the stream's batches
 */
public interface PairWriter<B> extends AutoCloseable {
  /** Adds pairs. Keys must ascend, within and across batches. */
  void write(B batch);

  /** Makes the non-empty files durable and returns them. */
  List<SSTMeta> finish();

  @Override
  void close();
}
