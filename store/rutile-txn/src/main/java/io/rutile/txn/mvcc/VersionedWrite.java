package io.rutile.txn.mvcc;

import io.rutile.txn.record.Write;

/** A write record and its commit_ts. */
public record VersionedWrite(long commitTs, Write write) {}
