package io.rutile.client.pd;

/**
 * A range of consecutive timestamps, allocated to one caller.
 *
 * @param first the smallest timestamp
 * @param count the number of timestamps, at least 1
 */
public record TsoRange(long first, int count) {
  public long last() {
    return first + count - 1;
  }
}
