package io.rutile.rpc.http;

/** Handles the requests of one route. Runs on a virtual thread and may block. */
@FunctionalInterface
public interface HttpHandler {
  /**
   * Handles a request. An {@link HttpException} becomes a response with its status and message, an
   * interrupt becomes status 503, and any other exception becomes status 500 with its message.
   */
  HttpResponse handle(HttpRequest request) throws Exception;
}
