package io.rutile.txn.command.action;

import io.rutile.proto.kvrpcpb.AssertionLevel;
import java.util.List;

/**
 * The parameters shared by all mutations of a prewrite.
 *
 * @param primary raw primary key
 * @param forUpdateTs non-zero for a pessimistic transaction
 * @param skipConstraintCheck optimistic only: skip the check for newer versions
 * @param minCommitTs the client's lower bound
 * @param secondaries raw keys of the secondaries, for the primary's lock
 * @param maxCommitTs upper bound for async commit and 1PC, 0 for none
 * @param retry whether the request may have been processed before
 * @param rangeEmpty whether the request's range has no write records
 * @param generation flush number of a pipelined transaction, 0 for others
 */
public record PrewriteTxn(
    long startTs,
    byte[] primary,
    long forUpdateTs,
    boolean skipConstraintCheck,
    long ttl,
    long txnSize,
    long minCommitTs,
    List<byte[]> secondaries,
    long maxCommitTs,
    AssertionLevel assertionLevel,
    boolean retry,
    long txnSource,
    boolean rangeEmpty,
    long generation) {

  public boolean isPessimistic() {
    return forUpdateTs != 0;
  }
}
