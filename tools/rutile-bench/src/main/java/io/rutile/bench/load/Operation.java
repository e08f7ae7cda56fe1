package io.rutile.bench.load;

/** The type of a request in a load. */
enum Operation {
  GET,
  PUT,
  SCAN
}
