/**
 * A simulation of the transaction layer on virtual time. It runs the real schedulers, latches, lock
 * wait queues, commands and memory locks of several stores, with crashing clients, lock resolvers
 * and GC, under message loss, delay and duplication, leader changes and store crashes.
 *
 * <p>One thread runs everything in an order that the seed determines, so every run is reproducible.
 * The clients' results are compared with what the regions applied.
 */
@NullMarked
package io.rutile.verify.txn;

import org.jspecify.annotations.NullMarked;
