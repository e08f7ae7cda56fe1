package io.rutile.server.service;

import io.rutile.proto.kvrpcpb.GCResponse;
import io.rutile.proto.kvrpcpb.ImportResponse;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.RawCoprocessorResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request.CmdCase;
import io.rutile.proto.tikvpb.BatchCommandsResponse;

/**
 * Responses to BatchCommands items that this server does not support. The unary call ends with
 * UNIMPLEMENTED, but an item has no status, so the error goes in the response field that clients do
 * not retry.
 */
final class UnsupportedItems {
  private UnsupportedItems() {}

  static BatchCommandsResponse.Response response(CmdCase item) {
    String text = item.name() + " is not supported by this server";
    BatchCommandsResponse.Response.Builder response = BatchCommandsResponse.Response.newBuilder();
    switch (item) {
      case IMPORT -> response.setImport(ImportResponse.newBuilder().setError(text));
      case GC ->
          response.setGC(GCResponse.newBuilder().setError(KeyError.newBuilder().setAbort(text)));
      case RAWCOPROCESSOR ->
          response.setRawCoprocessor(RawCoprocessorResponse.newBuilder().setError(text));
      default -> throw new IllegalArgumentException(item + " has its own handler");
    }
    return response.build();
  }
}
