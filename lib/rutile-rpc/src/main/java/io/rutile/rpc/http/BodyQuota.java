package io.rutile.rpc.http;

import io.rutile.base.memory.MemoryQuota;

/**
 * Reserves memory for a request body before its handler parses it, and rejects the request if the
 * quota is exhausted. Thread-safe.
 */
public final class BodyQuota implements Router.Middleware {
  /** JSON parsed into maps and lists takes about this many times its text. */
  private static final int PARSED_SIZE_FACTOR = 16;

  /**
   * The estimated heap size of a JSON object: a map with its hash table, plus the copy that a
   * handler makes of it.
   */
  private static final int OBJECT_BYTES = 256;

  private static final int ELEMENT_BYTES = 64;

  private final MemoryQuota quota;

  /**
   * @param limitBytes the memory limit for the parsed bodies of all requests in flight
   */
  public BodyQuota(long limitBytes) {
    this.quota = new MemoryQuota(limitBytes);
  }

  @Override
  public HttpHandler wrap(String method, String path, HttpHandler handler) {
    return request -> {
      int length = request.body().length;
      long bytes = parsedBytes(request.body());
      if (bytes == 0) {
        return handler.handle(request);
      }
      if (bytes > quota.limitBytes()) {
        throw new HttpException(
            413,
            "request body of "
                + length
                + " bytes exceeds the limit of "
                + quota.limitBytes() * length / bytes
                + " bytes; split the request or increase the server's heap");
      }
      if (!quota.tryAcquire(bytes)) {
        throw new HttpException(503, "too many large requests in flight; retry later");
      }
      try {
        return handler.handle(request);
      } finally {
        quota.release(bytes);
      }
    };
  }

  /**
   * Estimates the heap size of the parsed JSON. Tiny objects and array elements take far more than
   * the length of their text suggests.
   */
  private static long parsedBytes(byte[] json) {
    long structure = 0;
    for (byte b : json) {
      structure +=
          switch (b) {
            case '{' -> OBJECT_BYTES;
            case '[', ',', ':' -> ELEMENT_BYTES;
            default -> 0;
          };
    }
    return Math.max(structure, (long) json.length * PARSED_SIZE_FACTOR);
  }
}
