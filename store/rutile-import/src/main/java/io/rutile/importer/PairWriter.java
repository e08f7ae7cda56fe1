package io.rutile.importer;

import io.rutile.proto.importsstpb.SSTMeta;
import java.util.List;

/**
 * Takes the batches of one stream and makes files of them. Owned by one thread at a time. Closing
 * it leaves only what {@link #finish} has named.
 *
 * @param <B> the stream's batches
 */
public interface PairWriter<B> extends AutoCloseable {
  /** Takes pairs that come after all before them, in ascending order. */
  void write(B batch);

  /** The files that have pairs, which are durable now. */
  List<SSTMeta> finish();

  @Override
  void close();
}
