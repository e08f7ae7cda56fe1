package io.rutile.server.service;

import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import java.util.concurrent.CompletionStage;

/** Serves a coprocessor request without blocking. */
@FunctionalInterface
interface CoprocessorCall {
  CompletionStage<Response> serve(Request request);
}
