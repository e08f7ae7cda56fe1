package io.rutile.txn.command.action;

/** A transaction's status, as determined from one of its keys. */
public sealed interface TxnFate {
  record Committed(long commitTs) implements TxnFate {}

  /** It was already rolled back. */
  record RolledBack() implements TxnFate {}

  /** It had no record, and this command rolls it back. */
  record RolledBackNow() implements TxnFate {}

  /** It had no record, and none is written. */
  record LeftAlone() implements TxnFate {}

  TxnFate ROLLED_BACK = new RolledBack();
  TxnFate ROLLED_BACK_NOW = new RolledBackNow();
  TxnFate LEFT_ALONE = new LeftAlone();
}
