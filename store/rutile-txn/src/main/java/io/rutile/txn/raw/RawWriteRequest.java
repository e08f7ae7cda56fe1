package io.rutile.txn.raw;

import com.google.protobuf.Message;
import io.rutile.engine.api.Cf;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import java.util.List;
import java.util.function.Function;

/**
 * A validated raw write request.
 *
 * @param tag the name that metrics use
 * @param requests the number of client requests in it
 * @param success the response once it is applied
 * @param regionErrors builds the response for a region error
 * @param errorResponse builds the response for an error message
 */
record RawWriteRequest<R extends Message>(
    String tag,
    Context context,
    Cf cf,
    List<RawChange> changes,
    int requests,
    R success,
    Function<Error, R> regionErrors,
    Function<String, R> errorResponse) {
  RawWriteRequest(
      String tag,
      Context context,
      Cf cf,
      List<RawChange> changes,
      R success,
      Function<Error, R> regionErrors,
      Function<String, R> errorResponse) {
    this(tag, context, cf, changes, 1, success, regionErrors, errorResponse);
  }

  long sizeBytes() {
    long size = 0;
    for (RawChange change : changes) {
      size += change.sizeBytes();
    }
    return size;
  }
}
