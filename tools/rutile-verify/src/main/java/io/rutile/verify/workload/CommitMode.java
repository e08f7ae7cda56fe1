package io.rutile.verify.workload;

import io.rutile.client.TransactionOptions;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** A combination of locking mode and commit protocol. */
public record CommitMode(boolean pessimistic, boolean asyncCommit, boolean onePc) {
  public static final List<CommitMode> ALL =
      IntStream.range(0, 8)
          .mapToObj(bits -> new CommitMode((bits & 4) != 0, (bits & 2) != 0, (bits & 1) != 0))
          .toList();

  static CommitMode random(RandomGenerator random) {
    return ALL.get(random.nextInt(ALL.size()));
  }

  public TransactionOptions options() {
    return (pessimistic ? TransactionOptions.PESSIMISTIC : TransactionOptions.OPTIMISTIC)
        .withAsyncCommit(asyncCommit)
        .withOnePhaseCommit(onePc);
  }
}
