package io.rutile.rpc.http;

import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.memory.MemoryQuota;

/**
 * The memory that a server's HTTP connections hold while they wait for their clients. Small
 * requests and responses do not count, so probes and ordinary commands work under any load.
 * Thread-safe.
 *
 * @param requests the quota for requests, which are charged from their first byte until they are
 *     answered
 * @param responses the quota for responses, which are charged until they are written to the socket
 */
record HttpBuffers(MemoryQuota requests, MemoryQuota responses) {
  static final int MAX_UNCHARGED_RESPONSE_BYTES = 16 << 10;

  static final HttpResponse RESPONSE_QUOTA_EXCEEDED =
      HttpResponse.text(
          503, "the request was executed, but too many large responses are in flight; retry later");

  static HttpBuffers forHeap(int maxBodyBytes) {
    long bytes = Math.max(Share.REQUESTS.bytes() / 4, 2L * maxBodyBytes);
    return new HttpBuffers(new MemoryQuota(bytes), new MemoryQuota(bytes));
  }

  /**
   * The bytes to charge for a response. Capped at half of the quota, so that a response of any size
   * can be sent.
   */
  long chargeFor(HttpResponse response) {
    int length = response.body().length;
    return length <= MAX_UNCHARGED_RESPONSE_BYTES
        ? 0
        : Math.min(length, responses.limitBytes() / 2);
  }
}
