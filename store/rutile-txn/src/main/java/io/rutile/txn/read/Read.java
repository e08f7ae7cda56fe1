package io.rutile.txn.read;

import io.rutile.base.error.RutileException;
import io.rutile.engine.api.Cf;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.txn.pool.TaskSpec;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.request.RequestSnapshot;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One read request as {@link ReadExecutor} runs it.
 *
 * @param <R> the response
 */
public interface Read<R> {
  Context context();

  /** What the snapshot must guarantee. */
  ReadGuard guard();

  /** Whether the read is expected to be short enough to {@linkplain Dispatcher run inline}. */
  default boolean isShort() {
    return false;
  }

  /**
   * Identifies the SQL statement that the read belongs to. The pool schedules the reads of one
   * statement by their combined running time.
   */
  default long statement() {
    return TaskSpec.NO_STATEMENT;
  }

  /** The timeout if the client sets none; null for no limit. */
  default @Nullable Duration defaultTimeout() {
    return null;
  }

  /**
   * Runs just before the snapshot is taken; may reject the request by throwing. If an attempt to
   * run the read is abandoned, the next attempt starts here.
   */
  void beforeSnapshot();

  /**
   * The single key that the read will get, so that the reads of one task can be looked up together.
   * Null if it is not known, as for a scan. Called after {@link #beforeSnapshot}.
   */
  default @Nullable PointKey pointKey() {
    return null;
  }

  /** An encoded key and its CF. */
  record PointKey(Cf cf, byte[] key) {}

  /**
   * Reads and builds the response. The caller closes the snapshot.
   *
   * @param memory the account charged for the response's contents
   */
  R read(RequestSnapshot snapshot, RequestMemory memory);

  /** The response for a region error. */
  R regionError(Error error);

  /** The response for a rejected request. May rethrow an error that is not the request's fault. */
  R errorResponse(RutileException cause);
}
