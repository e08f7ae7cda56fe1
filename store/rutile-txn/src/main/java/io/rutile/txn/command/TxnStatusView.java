package io.rutile.txn.command;

/** A cache of the status of recently finished transactions. */
@FunctionalInterface
public interface TxnStatusView {
  /** The commit_ts of a transaction known to be committed, else 0. */
  long committedTs(long startTs);
}
