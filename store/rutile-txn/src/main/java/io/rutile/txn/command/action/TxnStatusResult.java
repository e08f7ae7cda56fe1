package io.rutile.txn.command.action;

/** A transaction's status, as determined from one of its keys. */
public sealed interface TxnStatusResult {
  record Committed(long commitTs) implements TxnStatusResult {}

  /** The transaction was already rolled back. */
  record RolledBack() implements TxnStatusResult {}

  /** The transaction had no record, and this command rolls it back. */
  record RolledBackNow() implements TxnStatusResult {}

  /** The transaction had no record, and none is written. */
  record NotFound() implements TxnStatusResult {}

  TxnStatusResult ROLLED_BACK = new RolledBack();
  TxnStatusResult ROLLED_BACK_NOW = new RolledBackNow();
  TxnStatusResult NOT_FOUND = new NotFound();
}
